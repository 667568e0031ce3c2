package api

import (
	"bytes"
	"context"
	"net/http"
	"strconv"
	"strings"
	"sync"
	"time"

	"connectrpc.com/connect"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/api/openapi"
	"github.com/ringmaster/ringmaster/cluster/api/service"
	"github.com/ringmaster/ringmaster/messages"
)

const (
	// HeaderOutcome with the value "resolve" asks a service for the outcome of a command
	// instead of running it.
	HeaderOutcome = "Outcome"

	// routeService stands for all methods of services in the table of package access.
	routeService = "POST /{service}/{method}"
	openAPIPath  = "/openapi.json"

	// replyMargin is the most that a call ends before its caller's deadline. A client reports its
	// own timeout at the deadline, and would miss the answer that says whether the call ran.
	replyMargin = 200 * time.Millisecond
)

// addServices adds the services of the behaviors and the OpenAPI document. It returns the names
// of the services.
func (s *Server) addServices() (names []string) {
	var behaviors []*actors.Behavior
	for _, name := range s.methods.names {
		k := s.methods.kinds[name]
		behaviors = append(behaviors, k.behavior)
		if declared := k.behavior.Service(); declared != nil {
			names = append(names, declared.Name)
			for _, m := range declared.Methods {
				s.endpoints[m.Path] = s.serviceEndpoint(declared.KeyHeader, m, k.methods[m.Name])
			}
		}
	}
	document := sync.OnceValue(func() any { return openapi.Document(behaviors, s.cfg.Access != nil) })
	s.endpoints[openAPIPath] = endpoint{
		methods: []string{http.MethodGet, http.MethodHead},
		handler: http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { writeJSON(w, http.StatusOK, document()) }),
	}
	return names
}

func (s *Server) serviceEndpoint(keyHeader string, declared actors.ServiceMethod, m *method) endpoint {
	e := &service.Endpoint{
		ServiceMethod: declared, Method: m.Method, KeyHeader: keyHeader,
		Call:      func(ctx context.Context, r *service.Request) ([]byte, error) { return s.callService(ctx, m, r) },
		Error:     func(err error) *connect.Error { return connectError(actors.ToReply(err)) },
		ReplyJSON: func(reply []byte) ([]byte, error) { return replyJSON(m, reply) },
		JSONText: func(body []byte) ([]byte, error) {
			text, p := jsonText(body)
			if p == nil && len(bytes.TrimSpace(text)) == 0 && m.Request.Descriptor().Fields().Len() > 0 {
				p = invalid("the body is empty; send the request there as JSON. %s", actors.Describe(m.Method))
			}
			return text, invalidCall(p)
		},
	}
	options := append(s.rpcOptions(), connect.WithReadMaxBytes(s.cfg.Limits.BodyBytes))
	return endpoint{methods: []string{http.MethodPost}, handler: e.Handler(options...), rpc: true, calls: m}
}

// serveService answers a request for the method of a service.
func (s *Server) serveService(w http.ResponseWriter, r *http.Request, e *endpoint) {
	service.DefaultToJSON(r.Header)
	if p := e.refuses(r); p != nil {
		s.answerProblem(w, r, p)
		return
	}
	s.guarded(w, r, routeService, target{kind: e.calls.Kind, method: e.calls.Name}, e.handler.ServeHTTP)
}

// callService runs a call. Its headers mean the same as below /v1/actors/.
func (s *Server) callService(ctx context.Context, m *method, r *service.Request) ([]byte, error) {
	call := &messages.Call{Kind: m.Kind, Key: r.Key, Method: m.Name, Query: m.Query, Payload: r.Payload}
	if p := s.parseCallHeaders(&http.Request{Header: r.Header}, m, call); p != nil {
		return nil, invalidCall(p)
	}
	if deadline, ok := ctx.Deadline(); ok {
		left := time.Until(deadline)
		if millis := s.timeoutMillis(left - min(left/10, replyMargin)); millis < call.TimeoutMs || r.Header.Get(HeaderRequestTimeout) == "" {
			call.TimeoutMs = millis
		}
	}
	if _, given := r.Header[HeaderOutcome]; given {
		return s.serviceOutcome(ctx, m, call, r)
	}
	call.Trace = s.traceOf(r.Header)
	reply := s.call(ctx, m, call)
	s.reportTrace(call, r.ResponseHeader)
	s.receiptHeaders(r.ResponseHeader, reply, s.partitionOf(call), call.GetMaxLagMs() > 0)
	return reply.GetPayload(), actors.FromReply(reply)
}

// serviceOutcome returns the reply or error of an earlier call, and fences it if it did not run.
func (s *Server) serviceOutcome(ctx context.Context, m *method, call *messages.Call, r *service.Request) ([]byte, error) {
	age, p := parseOutcome(r.Header.Get(HeaderOutcome))
	switch {
	case m.Query:
		p = invalid("%s is a query and has no outcome; repeat the query", m)
	case call.GetRequest() == nil:
		p = invalid("%s is missing; it identifies the command", HeaderIdempotencyKey)
	}
	if p != nil {
		return nil, invalidCall(p)
	}
	timeout := time.Duration(call.GetTimeoutMs()) * time.Millisecond
	outcome, reply, err := s.resolve(ctx, call, age, timeout)
	if err != nil {
		return nil, err
	}
	r.ResponseHeader.Set(HeaderPartition, strconv.FormatUint(reply.GetPartition(), 10))
	r.ResponseHeader.Set(HeaderIndex, strconv.FormatUint(outcome.GetIndex(), 10))
	if state := outcome.GetState(); state == messages.OutcomeState_OUTCOME_STATE_COMMITTED || state == messages.OutcomeState_OUTCOME_STATE_REJECTED {
		r.ResponseHeader.Set(HeaderReplayed, "true")
	}
	return outcome.GetReply(), actors.OutcomeError(outcome)
}

// parseOutcome reads the header Outcome: "resolve" or "resolve; age=2h".
func parseOutcome(text string) (age time.Duration, p *Problem) {
	compact := strings.ToLower(strings.Join(strings.Fields(text), ""))
	if compact == "resolve" {
		return 0, nil
	}
	value, ok := strings.CutPrefix(compact, "resolve;age=")
	if !ok {
		return 0, invalid("%s: %.60q is neither \"resolve\" nor \"resolve; age=2h\"", HeaderOutcome, text)
	}
	age, err := ParseDuration(value)
	if err != nil {
		return 0, invalid("%s: %.60q: %v", HeaderOutcome, text, err)
	}
	return age, nil
}

// invalidCall converts the problem of an invalid request, if there is one.
func invalidCall(p *Problem) error {
	if p == nil {
		return nil
	}
	return &actors.Error{Code: actors.CodeInvalid, Message: p.Message}
}
