package calls

import (
	"bytes"
	"context"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"connectrpc.com/connect"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/api/internal/dispatch"
	"github.com/ringmaster/ringmaster/cluster/api/internal/httpio"
	"github.com/ringmaster/ringmaster/cluster/api/internal/streams"
	"github.com/ringmaster/ringmaster/cluster/api/service"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/messages"
)

// Services serves the protobuf services that behaviors declare.
type Services struct {
	Kinds       *dispatch.Kinds
	Dispatcher  *dispatch.Dispatcher
	Names       *httpio.Names
	Parser      Parser
	Outcomes    *Outcomes
	Subscribers *Subscribers
	Watches     *streams.Watches
	// BodyBytes limits a request message.
	BodyBytes int
	// Recovered returns the error for a panic, as the options of Endpoints do.
	Recovered func(path string, cause any) error
}

// Endpoints returns the methods of all services, and the full names of the services.
func (s *Services) Endpoints(options []connect.HandlerOption) (endpoints httpio.Endpoints, names []string) {
	endpoints = httpio.Endpoints{}
	options = append(slices.Clip(options), connect.WithReadMaxBytes(s.BodyBytes))
	for _, name := range s.Kinds.Names() {
		k := s.Kinds.Get(name)
		if declared := k.Behavior.Service(); declared != nil {
			names = append(names, declared.Name)
			for _, rpc := range declared.Methods {
				m := k.Methods[rpc.Name]
				e := s.method(declared.KeyHeader, rpc, m)
				h := httpio.UnaryHandler(e.ServeBinary, e.Handler(options...),
					httpio.UnaryOptions{MaxBytes: s.BodyBytes, Recovered: s.Recovered})
				endpoints[rpc.Path] = serviceEndpoint(m, withoutUntil(m, h))
			}
			for _, rpc := range declared.Live {
				m := k.Methods[rpc.Name]
				live := httpio.RPC(s.liveHandler(s.method(declared.KeyHeader, rpc, m), m, options))
				endpoints[rpc.Path] = serviceEndpoint(m, live.Handler)
			}
		}
	}
	return endpoints, names
}

func (s *Services) method(keyHeader string, declared actors.ServiceMethod, m *dispatch.Method) *service.Endpoint {
	return &service.Endpoint{
		ServiceMethod: declared, Method: m.Method, KeyHeader: keyHeader,
		Call:      func(ctx context.Context, r *service.Request) ([]byte, error) { return s.call(ctx, m, r) },
		Error:     func(err error) *connect.Error { return httpio.RPCError(actors.ToReply(err)) },
		ReplyJSON: func(reply []byte) ([]byte, error) { return ReplyJSON(m, reply) },
		JSONText: func(body []byte) ([]byte, error) {
			text, p := httpio.DecodeJSONText(body)
			if p == nil && len(bytes.TrimSpace(text)) == 0 && m.Request.Descriptor().Fields().Len() > 0 {
				p = httpio.Invalid("the body is empty; send the request there as JSON. %s", actors.Describe(m.Method))
			}
			return text, invalidCall(p)
		},
	}
}

func serviceEndpoint(m *dispatch.Method, h http.Handler) httpio.Endpoint {
	return httpio.Endpoint{
		Methods: []string{http.MethodPost}, Handler: h, RPC: true,
		Service: &httpio.Target{Kind: m.Kind, Method: m.Name},
	}
}

// call runs a call. Its headers mean the same as below /v1/actors/.
func (s *Services) call(ctx context.Context, m *dispatch.Method, r *service.Request) ([]byte, error) {
	call := &messages.Call{Kind: m.Kind, Key: r.Key, Method: m.Name, Query: m.Query, Payload: r.Payload}
	if p := s.Parser.RPCHeaders(ctx, r.Header, m, call); p != nil {
		return nil, invalidCall(p)
	}
	if _, given := r.Header[apitypes.HeaderOutcome]; given {
		return s.outcome(ctx, m, call, r)
	}
	call.Trace = s.Dispatcher.TraceOf(r.Header)
	reply := s.Dispatcher.Call(ctx, m, call)
	s.Dispatcher.ReportTrace(call, r.ResponseHeader)
	ReceiptHeaders(r.ResponseHeader, s.Names, reply, s.Dispatcher.PartitionOf(call), call.GetMaxLagMs() > 0)
	return reply.GetPayload(), actors.FromReply(reply)
}

// outcome returns the reply or error of an earlier call, and fences it if it did not run.
func (s *Services) outcome(
	ctx context.Context, m *dispatch.Method, call *messages.Call, r *service.Request,
) ([]byte, error) {
	age, p := parseOutcome(r.Header.Get(apitypes.HeaderOutcome))
	switch {
	case m.Query:
		p = httpio.Invalid("%s is a query and has no outcome; repeat the query", m)
	case call.GetRequest() == nil:
		p = httpio.Invalid("%s is missing; it identifies the command", apitypes.HeaderIdempotencyKey)
	}
	if p != nil {
		return nil, invalidCall(p)
	}
	timeout := time.Duration(call.GetTimeoutMs()) * time.Millisecond
	outcome, reply, err := s.Outcomes.resolve(ctx, call, age, timeout)
	if err != nil {
		return nil, err
	}
	r.ResponseHeader.Set(apitypes.HeaderPartition, strconv.FormatUint(reply.GetPartition(), 10))
	r.ResponseHeader.Set(apitypes.HeaderIndex, strconv.FormatUint(outcome.GetIndex(), 10))
	if state := outcome.GetState(); state == messages.OutcomeState_OUTCOME_STATE_COMMITTED ||
		state == messages.OutcomeState_OUTCOME_STATE_REJECTED {
		r.ResponseHeader.Set(apitypes.HeaderReplayed, "true")
	}
	return outcome.GetReply(), actors.OutcomeError(outcome)
}

// parseOutcome reads the header Outcome: "resolve" or "resolve; age=2h".
func parseOutcome(text string) (age time.Duration, p *httpio.Problem) {
	compact := strings.ToLower(strings.Join(strings.Fields(text), ""))
	if compact == "resolve" {
		return 0, nil
	}
	value, ok := strings.CutPrefix(compact, "resolve;age=")
	if !ok {
		return 0, httpio.Invalid("%s: %.60q is neither \"resolve\" nor \"resolve; age=2h\"", apitypes.HeaderOutcome, text)
	}
	age, err := apitypes.ParseDuration(value)
	if err != nil {
		return 0, httpio.Invalid("%s: %.60q: %v", apitypes.HeaderOutcome, text, err)
	}
	return age, nil
}

// invalidCall converts the problem of an invalid request, if there is one.
func invalidCall(p *httpio.Problem) error {
	if p == nil {
		return nil
	}
	return &actors.Error{Code: actors.CodeInvalid, Message: p.Message}
}
