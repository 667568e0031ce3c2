package batch

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"unicode/utf8"

	"github.com/ringmaster/ringmaster/cluster/access"
	"github.com/ringmaster/ringmaster/cluster/api/internal/calls"
	"github.com/ringmaster/ringmaster/cluster/api/internal/httpio"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/messages/batchpb"
)

// serveJSON answers POST /v1/batch.
func (s *Server) serveJSON(w http.ResponseWriter, r *http.Request) {
	d, p := s.defaultsOf(r.Context(), r.Header)
	var list []apitypes.BatchCall
	if p == nil {
		list, p = readCalls[apitypes.BatchCall](w, r, s.cfg.Limits)
	}
	if p != nil {
		p.Write(w)
		return
	}
	caller := s.cfg.Callers.Of(r.Context()).Identity
	results, err := s.run(r.Context(), &d, len(list), func(i int) (checked, *httpio.Problem) { return s.checkJSON(caller, &list[i]) })
	if err != nil {
		s.problemOf(unfinished("the batch")).Write(w)
		return
	}
	s.writeResults(w, results, list)
}

func (s *Server) writeResults(w http.ResponseWriter, results []result, list []apitypes.BatchCall) {
	response := apitypes.BatchView{Results: make([]apitypes.BatchResult, len(results))}
	for i := range results {
		response.Results[i] = s.viewOf(&results[i], &list[i])
		if response.Results[i].Error != nil {
			response.Failed++
		}
	}
	httpio.WriteJSON(w, http.StatusOK, &response)
}

// jsonCall is a pointer to a call of a batch.
type jsonCall[Call any] interface {
	*Call
	CheckKeys(text []byte) error
}

func readCalls[Call any, P jsonCall[Call]](w http.ResponseWriter, r *http.Request, limits Limits) ([]Call, *httpio.Problem) {
	if _, p := httpio.ParseQuery(r); p != nil {
		return nil, p
	}
	body, p := httpio.ReadJSONText(w, r, limits.BodyBytes)
	if p != nil {
		return nil, p
	}
	list, err := decodeCalls[Call, P](body, limits.Calls)
	if err != nil {
		return nil, httpio.Invalid("no call of the batch ran: %.300s", err)
	}
	return list, nil
}

var errShape = errors.New(`the body must be {"calls":[{"kind":"...","key":"...","method":"...","request":{...}}, ...]}`)

// decodeCalls decodes one call at a time, so that it can stop at the limit and name a malformed one.
func decodeCalls[Call any, P jsonCall[Call]](body []byte, limit int) ([]Call, error) {
	if !utf8.Valid(body) { // the decoder would replace bytes, and so call another actor
		return nil, errors.New("the body is not valid UTF-8")
	}
	d := json.NewDecoder(bytes.NewReader(body))
	d.DisallowUnknownFields()
	if !hasTokens(d, json.Delim('{'), "calls", json.Delim('[')) {
		return nil, errShape
	}
	var list []Call
	end := int64(len(bytes.TrimRight(body, " \t\r\n"))) // since Go 1.27, More is true at the end of a truncated body
	for i := 0; d.More() && d.InputOffset() < end; i++ {
		if i == limit {
			return nil, tooManyCalls(limit)
		}
		list = append(list, *new(Call))
		start := d.InputOffset()
		if err := d.Decode(&list[i]); err != nil {
			return nil, fmt.Errorf("calls[%d]: %s", i, plainText(err))
		}
		if err := P(&list[i]).CheckKeys(body[start:d.InputOffset()]); err != nil {
			return nil, fmt.Errorf("calls[%d]: %w", i, err)
		}
	}
	if !hasTokens(d, json.Delim(']'), json.Delim('}')) {
		return nil, errShape
	}
	if _, err := d.Token(); !errors.Is(err, io.EOF) {
		return nil, errShape
	}
	return list, nil
}

func hasTokens(d *json.Decoder, tokens ...json.Token) bool {
	for _, want := range tokens {
		if got, err := d.Token(); err != nil || got != want {
			return false
		}
	}
	return true
}

// plainText words an error of the decoder without the names of Go types.
func plainText(err error) string {
	e, ok := errors.AsType[*json.UnmarshalTypeError](err)
	switch {
	case !ok:
		return strings.TrimPrefix(err.Error(), "json: ")
	case e.Field == "":
		return "expected an object, got " + e.Value
	}
	return fmt.Sprintf("%s: expected %s, got %s", e.Field, e.Type.Kind(), e.Value)
}

// checkJSON is check for a call whose request is JSON.
func (s *Server) checkJSON(caller *access.Identity, in *apitypes.BatchCall) (checked, *httpio.Problem) {
	if p := s.cfg.Callers.Limits.Admit(caller); p != nil {
		return checked{}, p
	}
	return s.validateJSON(caller, in)
}

// validateJSON is validate for a call whose request is JSON.
func (s *Server) validateJSON(caller *access.Identity, in *apitypes.BatchCall) (checked, *httpio.Problem) {
	call := &batchpb.Call{
		Kind: in.Kind, Key: in.Key, Method: in.Method, Payload: in.Request, Delete: in.Delete, TimeoutMs: in.TimeoutMillis,
		MaxLagMs: in.MaxLagMillis, MinIndex: in.MinIndex, Traceparent: in.Traceparent, Tracestate: in.Tracestate,
	}
	if in.IdempotencyKey != nil {
		call.IdempotencyKey = *in.IdempotencyKey
	}
	c, p := s.validate(caller, call)
	switch {
	case p != nil:
		return c, p
	case in.IdempotencyKey != nil && call.GetIdempotencyKey() == "" && !c.method.Query:
		return c, httpio.Invalid("idempotency_key is empty; give it a value, or leave it out")
	case in.Delete:
		return c, nil
	case s.cfg.Kinds.Get(in.Kind) == nil:
		return c, httpio.NotFound(s.cfg.Kinds.Unknown(in.Kind))
	}
	var err error
	c.call.Payload, err = c.method.DecodeJSON(in.Request)
	if err != nil {
		return c, httpio.ProblemOf(err, s.cfg.Names)
	}
	return c, nil
}

// viewOf converts the result of a call to JSON.
func (s *Server) viewOf(r *result, in *apitypes.BatchCall) apitypes.BatchResult {
	v := apitypes.BatchResult{ID: in.ID, Status: http.StatusOK, Partition: r.reply.GetPartition(), Traceparent: s.traceparent(r)}
	p := s.failure(r)
	if p == nil && !in.Delete {
		var err error
		v.Reply, err = calls.ReplyJSON(r.method, r.reply.GetPayload())
		if err != nil {
			p = httpio.ProblemOf(err, s.cfg.Names)
		}
	}
	if p != nil {
		v.Status, v.Error = p.Status, &p.Problem
	}
	if reply := r.receipt(); reply != nil {
		v.Node = s.cfg.Names.Of(reply.GetMasterNode())
		v.Term = reply.GetTerm()
		v.Index = reply.GetIndex()
		v.Version = reply.GetVersion()
		v.Replayed = reply.GetReplayed()
		v.LagMillis = reply.GetLagMs()
	}
	return v
}
