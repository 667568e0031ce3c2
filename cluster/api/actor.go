package api

import (
	"errors"
	"fmt"
	"net/http"
	"strconv"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/cluster/client/wire"
	"github.com/ringmaster/ringmaster/messages"
)

// Headers of calls.
const (
	HeaderIdempotencyKey = "Idempotency-Key"
	HeaderRequestTimeout = "Request-Timeout"
	HeaderNode           = "Actor-Node"
	HeaderPartition      = "Actor-Partition"
	HeaderTerm           = "Actor-Term"
	HeaderIndex          = "Actor-Index"
	HeaderReplayed       = "Actor-Replayed"
	HeaderCommitted      = "Actor-Committed"
	HeaderRead           = "Read"
	HeaderLag            = "Actor-Lag"
	HeaderVersion        = "Actor-Version"
	// HeaderExplain has the ID of a ErrorInfo, with errors of gRPC and Connect.
	HeaderExplain = "Explain"
)

// serveCall answers POST /v1/actors/{kind}/{key}/{method}.
func (s *Server) serveCall(w http.ResponseWriter, r *http.Request, path *actorPath) {
	m, call, p := s.parseCall(r, path)
	if p != nil {
		p.write(w)
		return
	}
	if call.Payload, p = s.readPayload(w, r, m); p != nil {
		p.write(w)
		return
	}
	call.Trace = s.traceOf(r.Header)
	reply := s.call(r.Context(), m, call)
	s.reportTrace(call, w.Header())
	partition := s.partitionOf(call)
	if p := s.receipt(w, reply, partition, call.GetMaxLagMs() > 0); p != nil {
		p.write(w)
		return
	}
	body, err := replyJSON(m, reply.GetPayload())
	if err != nil {
		s.problemOf(asError(err), &partition).write(w)
		return
	}
	writeBody(w, http.StatusOK, "application/json", body)
}

// replyJSON converts the reply of a successful call to a line of JSON. Its error says whether
// the call changed anything.
func replyJSON(m *method, payload []byte) ([]byte, error) {
	body, err := m.EncodeJSON(payload)
	switch {
	case err == nil:
		return append(body, '\n'), nil
	case m.Query:
		return nil, &actors.Error{Code: actors.CodeFailed, Message: err.Error()}
	}
	return nil, &actors.Error{Code: actors.CodeOutcomeUnknown, Committed: true, Message: "the command took effect, but its reply cannot be sent: " + err.Error()}
}

// partitionOf is the partition that answers a call; 0 while the node has no cluster.
func (s *Server) partitionOf(call *messages.Call) uint64 {
	count := s.engine.Route().GetPartitionCount()
	if count == 0 {
		return 0
	}
	return ring.Partition(call.GetKind(), call.GetKey(), count)
}

// receipt sets the response headers: the node that answered, and the log entry with the
// effects or the age of the state. It returns the problem of a failed call.
func (s *Server) receipt(w http.ResponseWriter, reply *messages.Reply, partition uint64, stale bool) *Problem {
	s.receiptHeaders(w.Header(), reply, partition, stale)
	if reply.GetCode() == messages.Code_CODE_OK {
		return nil
	}
	return s.problemOf(errorOf(reply), &partition)
}

func (s *Server) receiptHeaders(h http.Header, reply *messages.Reply, partition uint64, stale bool) {
	h.Set(HeaderPartition, strconv.FormatUint(partition, 10))
	ok := reply.GetCode() == messages.Code_CODE_OK || reply.GetReplyDropped()
	if ok || reply.GetCode() == messages.Code_CODE_REJECTED {
		h.Set(HeaderNode, s.nodeName(reply.GetMasterNode()))
		h.Set(HeaderTerm, strconv.FormatUint(reply.GetTerm(), 10))
		h.Set(HeaderIndex, strconv.FormatUint(reply.GetIndex(), 10))
		if reply.GetReplayed() {
			h.Set(HeaderReplayed, "true")
		}
		if reply.GetVersion() > 0 {
			h.Set(HeaderVersion, strconv.FormatUint(reply.GetVersion(), 10))
		}
		if stale {
			h.Set(HeaderLag, lagText(reply.GetLagMs()))
		}
	}
}

// parseCall reads path and headers. It reports unknown names first, so a client that
// guesses learns which names exist.
func (s *Server) parseCall(r *http.Request, path *actorPath) (*method, *messages.Call, *Problem) {
	if path.parts != 3 {
		return nil, nil, notFound(s.noCallPath(path))
	}
	m, u := s.methods.find(path.names[0], path.names[2])
	if u != nil {
		return nil, nil, notFound(u)
	}
	if r.Method != http.MethodPost {
		return nil, nil, notAllowed(r.Method, r.URL.Path+" ("+actors.Describe(m.Method)+")", http.MethodPost)
	}
	call := &messages.Call{Kind: path.names[0], Key: path.names[1], Method: path.names[2], Query: m.Query}
	if err := actors.ValidateKey(call.GetKey()); err != nil {
		return nil, nil, s.problemOf(asError(err), nil)
	}
	if _, given := r.Header[HeaderOutcome]; given { // ignoring it would run the command
		return nil, nil, invalid("only services accept the header %s; use POST %s{kind}/{key}", HeaderOutcome, outcomePath)
	}
	return m, call, s.parseCallHeaders(r, m, call)
}

// parseCallHeaders reads all headers that apply to the call of a method.
func (s *Server) parseCallHeaders(r *http.Request, m *method, call *messages.Call) *Problem {
	read, p := parseRead(r)
	switch {
	case p != nil:
		return p
	case read.MaxLagMillis > 0 && !m.Query:
		return invalid("%s: %s is a command; only queries accept stale reads", HeaderRead, m)
	}
	call.MaxLagMs, call.MinIndex = read.MaxLagMillis, read.MinIndex
	return s.parseHeaders(r, call)
}

// parseHeaders reads the caller's timeout and the idempotency key of a command.
func (s *Server) parseHeaders(r *http.Request, call *messages.Call) *Problem {
	timeout, p := s.parseTimeout(r)
	if p != nil {
		return p
	}
	call.TimeoutMs = s.timeoutMillis(timeout)
	if call.GetQuery() {
		return nil // a query changes nothing: retries need no key
	}
	key, given, p := idempotencyKey(r)
	if p != nil || !given {
		return p
	}
	return s.setIdempotencyKey(call, key)
}

// parseTimeout reads the caller's timeout.
func (s *Server) parseTimeout(r *http.Request) (time.Duration, *Problem) {
	text := r.Header.Get(HeaderRequestTimeout)
	if text == "" {
		return s.cfg.Limits.CallTimeout, nil
	}
	if d, ok := secondsOf(text); ok {
		return d, nil
	}
	d, err := ParseDuration(text)
	if err != nil || d == 0 {
		return 0, invalid("%s: %.40q is not a positive duration; say \"1.5s\" or \"250ms\"", HeaderRequestTimeout, text)
	}
	return d, nil
}

// idempotencyKey reads the header and reports whether it is present.
func idempotencyKey(r *http.Request) (key string, given bool, p *Problem) {
	keys, given := r.Header[HeaderIdempotencyKey]
	if !given {
		return "", false, nil
	}
	if len(keys) != 1 {
		return "", true, invalid("%s is given %d times; give it once", HeaderIdempotencyKey, len(keys))
	}
	return keys[0], true, nil
}

// timeoutMillis is a caller's timeout, within the limits.
func (s *Server) timeoutMillis(d time.Duration) uint32 {
	d = min(max(d, time.Millisecond), s.cfg.Limits.CallTimeoutMax)
	return uint32(d.Milliseconds())
}

// setIdempotencyKey gives a call the request ID of its key.
func (s *Server) setIdempotencyKey(call *messages.Call, key string) *Problem {
	if p := s.checkIdempotencyKey(key); p != nil {
		return p
	}
	call.Request = wire.KeyRequestID(call.GetKind(), call.GetKey(), key)
	call.IdempotencyKey, call.KeyAlias = true, wire.KeyAlias(call.GetKind(), call.GetKey(), key)
	return nil
}

func (s *Server) checkIdempotencyKey(key string) *Problem {
	if n, most := len(wire.BareKey(key)), s.cfg.Limits.IdempotencyKeyBytes; n == 0 || n > most {
		return invalid("%s has %d bytes; it must have 1 to %d", HeaderIdempotencyKey, n, most)
	}
	return nil
}

func invalid(format string, args ...any) *Problem {
	return &Problem{Code: "invalid", Message: fmt.Sprintf(format, args...), status: http.StatusBadRequest}
}

func notFound(u *unknownName) *Problem {
	return &Problem{Code: "not_found", Message: u.message, DidYouMean: u.near, Known: u.known, status: http.StatusNotFound}
}

// asError returns err as the error of a call.
func asError(err error) *actors.Error {
	if e, ok := errors.AsType[*actors.Error](err); ok {
		return e
	}
	return &actors.Error{Code: messages.Code_CODE_INVALID, Message: err.Error()}
}
