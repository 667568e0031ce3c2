package api

import (
	"context"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/access"
	"github.com/ringmaster/ringmaster/cluster/client/directory"
	"github.com/ringmaster/ringmaster/messages"
)

const outcomePath = "/v1/outcome/"

// OutcomeView is the response of POST /v1/outcome/{kind}/{key}: the outcome of a command.
type OutcomeView struct {
	// State is "committed" if the command took effect, "rejected" if the behavior rejected
	// it, "fenced" if it did not run and never will, or "forgotten" if it is too old to be
	// remembered.
	State string `json:"state"`
	// Reply is the reply of a committed command. If the request named no method, Payload has
	// it in base64, and Note says why. If it was too large to be stored, there is only Note.
	Reply     json.RawMessage   `json:"reply,omitempty"`
	Payload   string            `json:"payload,omitempty"`
	Note      string            `json:"note,omitempty"`
	Rejection *RejectionProblem `json:"rejection,omitempty"`
}

// serveOutcome answers POST /v1/outcome/{kind}/{key}; rest is percent-encoded.
func (s *Server) serveOutcome(w http.ResponseWriter, r *http.Request, rest string) {
	path, p := s.parsePath(rest)
	switch {
	case p != nil:
	case path.kind == nil || path.parts != 2:
		p = notFound(&unknownName{known: s.methods.names, message: "the path of an outcome is " + outcomePath + "{kind}/{key}?method={method}, with the Idempotency-Key of the command as header"})
	case r.Method != http.MethodPost:
		p = notAllowed(r.Method, r.URL.Path, http.MethodPost)
	default:
		s.guarded(w, r, "POST "+outcomePath+"{kind}/{key}", target{kind: path.names[0]}, func(w http.ResponseWriter, r *http.Request) {
			if p := s.resolveOutcome(w, r, path); p != nil {
				p.write(w)
			}
		})
	}
	if p != nil {
		s.answerProblem(w, r, p)
	}
}

func (s *Server) resolveOutcome(w http.ResponseWriter, r *http.Request, path *actorPath) *Problem {
	id, err := path.id()
	if err != nil {
		return s.problemOf(asError(err), nil)
	}
	values, p := parseQuery(r, "method", "age")
	if p != nil {
		return p
	}
	var m *method
	if name := values.Get("method"); name != "" {
		var u *unknownName
		if m, u = s.methods.find(id.Kind, name); u != nil {
			return notFound(u)
		}
		if m.Query {
			return invalid("%s is a query and has no outcome; repeat the query", m)
		}
	}
	var age time.Duration
	if text := values.Get("age"); text != "" {
		if age, err = ParseDuration(text); err != nil {
			return invalid("age=%.40q: %v", text, err)
		}
	}
	key, given, p := idempotencyKey(r)
	if !given {
		return invalid("%s is missing; it identifies the command", HeaderIdempotencyKey)
	}
	call := &messages.Call{Kind: id.Kind, Key: id.Key, Method: values.Get("method")}
	if p == nil {
		p = s.setIdempotencyKey(call, key)
	}
	if p != nil {
		return p
	}
	timeout, p := s.parseTimeout(r)
	if p != nil {
		return p
	}
	outcome, reply, err := s.resolve(r.Context(), call, age, min(timeout, s.cfg.Limits.CallTimeoutMax))
	if err != nil {
		s.writeError(w, err)
		return nil
	}
	w.Header().Set(HeaderPartition, strconv.FormatUint(reply.GetPartition(), 10))
	w.Header().Set(HeaderIndex, strconv.FormatUint(outcome.GetIndex(), 10))
	writeJSON(w, http.StatusOK, outcomeView(m, outcome))
	return nil
}

// deletionTurn is the method of a deletion in an outcome.
const deletionTurn = "delete"

// resolve returns the outcome of a call, of which it needs the actor, the request ID and, if the
// caller named one, the method. Keys can be guessed, so the caller gets only the outcomes of
// methods that it may call.
func (s *Server) resolve(ctx context.Context, c *messages.Call, age, timeout time.Duration) (*messages.OutcomeOf, *messages.Reply, error) {
	caller, id := s.callerOf(ctx), c.GetRequest()
	allows := func(method string) bool { return caller.Allows(access.Call, c.GetKind(), method) }
	forbidden := func(text string) error {
		return &actors.Error{Code: actors.CodeForbidden, Message: fmt.Sprintf("%.80s %s", caller.Name, text)}
	}
	if !allows(c.GetMethod()) {
		return nil, nil, forbidden("needs " + caller.Lacks(access.Call, c.GetKind(), c.GetMethod()))
	}
	if !s.methods.kinds[c.GetKind()].anyCommand(allows) {
		return nil, nil, forbidden("may call no command of " + c.GetKind() + ", so it cannot resolve or fence one")
	}
	outcome, reply, err := s.directory.Resolve(ctx, &actors.Request{
		Kind: c.GetKind(), Key: c.GetKey(), Client: id.GetClient(), Sequence: id.GetSequence(), KeyAlias: c.GetKeyAlias(), Made: time.Now().Add(-age),
	}, timeout)
	if err == nil {
		err = directory.CheckMethod(outcome, c.GetMethod())
	}
	if err != nil {
		return nil, nil, err
	}
	state := outcome.GetState()
	ran := state == messages.OutcomeState_OUTCOME_STATE_COMMITTED || state == messages.OutcomeState_OUTCOME_STATE_REJECTED
	switch method := outcome.GetMethod(); {
	case !ran || id.GetSequence() != 0 || caller.Methods == nil:
	case method == "":
		return nil, nil, forbidden("may call only some methods, and an earlier release stored this key without its method; retry the command with its key")
	case method == deletionTurn && allows(deletionName):
	case !allows(method):
		return nil, nil, forbidden("may not call the command that used this idempotency key")
	}
	return outcome, reply, nil
}

// anyCommand reports whether allows accepts one of the kind's commands, or its deletion.
func (k *kind) anyCommand(allows func(method string) bool) bool {
	return allows(deletionName) || slices.ContainsFunc(k.names, func(name string) bool { return !k.methods[name].Query && allows(name) })
}

// outcomeView converts an outcome; m is nil if the method is unknown.
func outcomeView(m *method, o *messages.OutcomeOf) *OutcomeView {
	v := &OutcomeView{State: strings.TrimPrefix(strings.ToLower(o.GetState().String()), "outcome_state_")}
	switch o.GetState() {
	case messages.OutcomeState_OUTCOME_STATE_COMMITTED:
		v.showReply(m, o)
	case messages.OutcomeState_OUTCOME_STATE_REJECTED:
		v.Rejection = &RejectionProblem{Code: o.GetRejection().GetCode(), Message: o.GetRejection().GetMessage()}
	case messages.OutcomeState_OUTCOME_STATE_FENCED:
		v.Note = "it did not run and never will; retry with a new key"
	case messages.OutcomeState_OUTCOME_STATE_FORGOTTEN:
		v.Note = "the call is too old to be known; read the actor to check"
	case messages.OutcomeState_OUTCOME_STATE_UNSPECIFIED:
	}
	return v
}

func (v *OutcomeView) showReply(m *method, o *messages.OutcomeOf) {
	var message proto.Message
	switch {
	case o.GetReplyDropped():
		v.Note = "the reply was too large to store; read the actor to check"
		return
	case m == nil && len(o.GetReply()) == 0:
		return
	case m == nil:
		v.Payload = base64.StdEncoding.EncodeToString(o.GetReply())
		v.Note = "add ?method=... to get the reply as JSON"
		return
	default:
		message = m.Reply.New().Interface()
	}
	c := contentOf(string(m.Reply.Descriptor().FullName()), message, o.GetReply())
	v.Reply, v.Payload, v.Note = c.json, c.payload, c.note
}
