package api

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"connectrpc.com/connect"
	"connectrpc.com/grpchealth"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/access"
	"github.com/ringmaster/ringmaster/cluster/client/wire"
	"github.com/ringmaster/ringmaster/messages"
)

const (
	serviceName = "ringmaster.ActorService"
	// rpcOverheadBytes is the allowed size of a request without its payload.
	rpcOverheadBytes = 16 << 10
)

// Headers of gRPC and Connect errors, for clients that cannot decode the error's detail.
const (
	// HeaderCode is the code of the call, such as "outcome_unknown".
	HeaderCode = "Actor-Code"
	// HeaderRejection is the behavior's code for a rejection, percent-encoded.
	HeaderRejection = "Actor-Rejection"
)

func (s *Server) rpcOptions() []connect.HandlerOption {
	return []connect.HandlerOption{
		connect.WithReadMaxBytes(s.cfg.Limits.BodyBytes + rpcOverheadBytes),
		connect.WithRecover(func(_ context.Context, spec connect.Spec, _ http.Header, cause any) error {
			s.logger.Error("request failed by a panic", "path", spec.Procedure, "cause", cause)
			// INTERNAL is the status of a failed handler, which promises that nothing changed.
			e := connect.NewError(connect.CodeUnknown, errors.New("this node failed while it handled the request, which may have run; its log has the details"))
			e.Meta().Set(HeaderCode, CodeInternal)
			e.Meta().Set(HeaderExplain, ErrorIDInternal)
			return e
		}),
	}
}

// actorService returns the handlers of ringmaster.ActorService by path.
func (s *Server) actorService(options []connect.HandlerOption) map[string]http.Handler {
	const path = "/" + serviceName + "/"
	return map[string]http.Handler{
		path + "Invoke":  connect.NewUnaryHandler(path+"Invoke", s.invoke, options...),
		path + "Delete":  connect.NewUnaryHandler(path+"Delete", s.rpcDelete, options...),
		path + "Read":    connect.NewUnaryHandler(path+"Read", s.rpcRead, options...),
		path + "List":    connect.NewUnaryHandler(path+"List", s.rpcList, options...),
		path + "Find":    connect.NewUnaryHandler(path+"Find", s.rpcFind, options...),
		path + "Outcome": connect.NewUnaryHandler(path+"Outcome", s.rpcOutcome, options...),
		path + "Watch":   s.streaming(connect.NewServerStreamHandler(path+"Watch", s.rpcWatch, options...)),
	}
}

func (s *Server) invoke(ctx context.Context, req *connect.Request[messages.InvokeRequest]) (*connect.Response[messages.InvokeResponse], error) {
	in := req.Msg
	if err := s.permit(ctx, access.Call, in.GetKind(), in.GetMethod()); err != nil {
		return nil, err
	}
	m, u := s.callable(in.GetKind(), in.GetMethod(), in.GetMaxLagMs() > 0)
	if u != nil {
		return nil, rpcError(&messages.Reply{Code: messages.Code_CODE_NOT_FOUND, Message: u.message})
	}
	if err := actors.ValidateKey(in.GetKey()); err != nil {
		return nil, rpcError(actors.ToReply(err))
	}
	call := &messages.Call{
		Kind: in.GetKind(), Key: in.GetKey(), Method: in.GetMethod(), Payload: in.GetPayload(),
		Query: m.Query, TimeoutMs: s.timeoutMillis(s.rpcTimeout(ctx)), MaxLagMs: in.GetMaxLagMs(), MinIndex: in.GetMinIndex(),
	}
	if call.GetMaxLagMs() > 0 && !m.Query {
		return nil, rpcError(invalidReply(m.String() + " is a command; only queries accept stale reads"))
	}
	if err := s.setRequestID(call, in); err != nil {
		return nil, err
	}
	call.Trace = s.traceOf(req.Header())
	reply := s.call(ctx, m, call)
	if reply.GetCode() != messages.Code_CODE_OK {
		return nil, s.tracedError(call, rpcError(reply))
	}
	response := connect.NewResponse(&messages.InvokeResponse{
		Payload: reply.GetPayload(), Partition: reply.GetPartition(), Term: reply.GetTerm(), Index: reply.GetIndex(),
		Node: s.nodeName(reply.GetMasterNode()), Replayed: reply.GetReplayed(),
		LagMs: reply.GetLagMs(), Version: reply.GetVersion(),
	})
	s.reportTrace(call, response.Header())
	return response, nil
}

// rpcTimeout is the caller's timeout, within the limits.
func (s *Server) rpcTimeout(ctx context.Context) time.Duration {
	if deadline, ok := ctx.Deadline(); ok {
		return min(time.Until(deadline), s.cfg.Limits.CallTimeoutMax)
	}
	return s.cfg.Limits.CallTimeout
}

// identifiedRequest is a message in which a caller may choose the request ID.
type identifiedRequest interface {
	GetIdempotencyKey() string
	GetSession() []byte
	GetSequence() uint64
	GetLowWater() uint64
}

// setRequestID gives a command the request ID that its caller chose, if any.
func (s *Server) setRequestID(call *messages.Call, in identifiedRequest) error {
	switch key, session := in.GetIdempotencyKey(), in.GetSession(); {
	case call.GetQuery():
	case key != "" && len(session) > 0:
		return rpcError(invalidReply("idempotency_key and session both name the request; give one of them"))
	case key != "":
		if p := s.setIdempotencyKey(call, key); p != nil {
			return rpcError(invalidReply(p.Message))
		}
	case len(session) > 0:
		id := &messages.RequestID{Client: session, Sequence: in.GetSequence(), LowWater: in.GetLowWater()}
		if err := checkRequestID(id, false); err != nil {
			return rpcError(invalidReply(err.Error()))
		}
		call.Request = id
	}
	return nil
}

// checkRequestID checks a request ID from a client. byKey means that it is the digest of
// an idempotency key.
func checkRequestID(id *messages.RequestID, byKey bool) error {
	switch {
	case len(id.GetClient()) != wire.SessionBytes:
		return fmt.Errorf("the session has %d bytes; draw %d random ones for each client", len(id.GetClient()), wire.SessionBytes)
	case byKey && (id.GetSequence() != 0 || id.GetLowWater() != 0):
		return errors.New("an idempotency key needs no sequence and no low_water")
	case byKey:
	case id.GetSequence() == 0:
		return errors.New("the sequence is 0; number the requests of a session and partition 1, 2, 3 and so on")
	case id.GetLowWater() > id.GetSequence():
		return fmt.Errorf("low_water %d is above the request's sequence %d", id.GetLowWater(), id.GetSequence())
	}
	return nil
}

// rpcError turns a reply into an error of Connect and gRPC, with the reply as detail.
func rpcError(r *messages.Reply) error { return connectError(r) }

func connectError(r *messages.Reply) *connect.Error {
	e := connect.NewError(rpcCode(r.GetCode()), errors.New(errorOf(r).Error()))
	if detail, err := connect.NewErrorDetail(&messages.Reply{
		Code: r.GetCode(), Rejection: r.GetRejection(), Message: r.GetMessage(), Partition: r.GetPartition(), Term: r.GetTerm(),
		MasterNode: r.GetMasterNode(), RetryAfterMs: r.GetRetryAfterMs(), Missing: r.GetMissing(), Replayed: r.GetReplayed(),
		Index: r.GetIndex(), Version: r.GetVersion(), ReplyDropped: r.GetReplyDropped(),
	}); err == nil {
		e.AddDetail(detail)
	}
	e.Meta().Set(HeaderCode, actors.CodeName(r.GetCode()))
	if r.GetRejection() != nil {
		e.Meta().Set(HeaderRejection, url.PathEscape(r.GetRejection().GetCode()))
	}
	if millis := uint64(r.GetRetryAfterMs()); millis > 0 {
		e.Meta().Set("Retry-After", strconv.FormatUint((millis+999)/1000, 10))
	}
	e.Meta().Set(HeaderExplain, ErrorID(actors.CodeName(r.GetCode()), len(r.GetMissing()) > 0))
	if r.GetReplyDropped() {
		e.Meta().Set(HeaderCommitted, "true")
		e.Meta().Set(HeaderExplain, ErrorIDReplyMissing)
	}
	return e
}

// serveUnknownPath answers gRPC clients in their protocol, because they discard other bodies.
func (s *Server) serveUnknownPath(w http.ResponseWriter, r *http.Request) {
	p := s.unknownPath(r)
	if !strings.HasPrefix(r.Header.Get("Content-Type"), "application/grpc") {
		p.write(w)
		return
	}
	text := fmt.Sprintf("this node's program has no method %.200q", r.URL.Path)
	if p.DidYouMean != "" {
		text += fmt.Sprintf(". Did you mean %s?", p.DidYouMean)
	}
	e := connect.NewError(connect.CodeUnimplemented, errors.New(text))
	e.Meta().Set(HeaderCode, p.Code)
	e.Meta().Set(HeaderExplain, ErrorIDNotFound)
	_ = s.rpcErrors.Write(w, r, e) // fails only if the client is gone
}

func rpcCode(code messages.Code) connect.Code {
	switch code {
	case messages.Code_CODE_REJECTED:
		return connect.CodeFailedPrecondition
	case messages.Code_CODE_UNAVAILABLE, messages.Code_CODE_NOT_MASTER:
		return connect.CodeUnavailable
	case messages.Code_CODE_OVERLOADED:
		return connect.CodeResourceExhausted
	case messages.Code_CODE_OUTCOME_UNKNOWN:
		return connect.CodeDeadlineExceeded
	case messages.Code_CODE_INVALID:
		return connect.CodeInvalidArgument
	case messages.Code_CODE_NOT_FOUND:
		return connect.CodeNotFound
	case messages.Code_CODE_CONFLICT:
		return connect.CodeAlreadyExists
	case messages.Code_CODE_SESSION_EXPIRED, messages.Code_CODE_FENCED:
		return connect.CodeAborted
	case messages.Code_CODE_FORBIDDEN:
		return connect.CodePermissionDenied
	case messages.Code_CODE_UNAUTHENTICATED:
		return connect.CodeUnauthenticated
	case messages.Code_CODE_OK, messages.Code_CODE_FAILED, messages.Code_CODE_UNSPECIFIED:
	}
	return connect.CodeInternal
}

// checker answers gRPC health checks like /readyz.
type checker struct {
	server   *Server
	services []string
}

// Check implements grpchealth.Checker.
func (c checker) Check(ctx context.Context, req *grpchealth.CheckRequest) (*grpchealth.CheckResponse, error) {
	if req.Service != "" && !slices.Contains(c.services, req.Service) {
		return nil, connect.NewError(connect.CodeNotFound, fmt.Errorf("there is no service %.80q; this node has %s", req.Service, strings.Join(c.services, ", ")))
	}
	status, err := c.server.status(ctx)
	if err != nil || !status.Ready {
		return &grpchealth.CheckResponse{Status: grpchealth.StatusNotServing}, nil
	}
	return &grpchealth.CheckResponse{Status: grpchealth.StatusServing}, nil
}
