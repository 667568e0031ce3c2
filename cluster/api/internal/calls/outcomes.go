package calls

import (
	"context"
	"encoding/base64"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/access"
	"github.com/ringmaster/ringmaster/cluster/api/internal/auth"
	"github.com/ringmaster/ringmaster/cluster/api/internal/dispatch"
	"github.com/ringmaster/ringmaster/cluster/api/internal/httpio"
	"github.com/ringmaster/ringmaster/cluster/client/directory"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/messages"
)

// Outcomes resolves the outcomes of commands for all protocols, and serves the paths below
// /v1/outcome/.
type Outcomes struct {
	Kinds   *dispatch.Kinds
	Reader  *directory.Reader
	Callers auth.Callers
	Names   *httpio.Names
	Parser  Parser
	// Forwarder takes the requests for kinds of other nodes, as it does for their commands.
	Forwarder *Forwarder
}

// Match returns the route of a request; rest is its percent-encoded path after /v1/outcome/.
func (o *Outcomes) Match(r *http.Request, rest string) httpio.Match {
	if match, ok := o.Forwarder.Match(r, rest); ok {
		return match
	}
	path, p := parsePath(o.Kinds, rest)
	switch {
	case p != nil:
		return httpio.MatchRejected(p)
	case path.kind == nil || path.parts != 2:
		return httpio.MatchRejected(httpio.NotFound(&httpio.UnknownName{
			Known: o.Kinds.Names(),
			Message: "the path of an outcome is " + httpio.OutcomePath +
				"{kind}/{key}?method={method}, with the Idempotency-Key of the command as header",
		}))
	case r.Method != http.MethodPost:
		return httpio.MatchRejected(httpio.NotAllowed(r.Method, r.URL.Path, http.MethodPost))
	}
	return httpio.MatchTo(httpio.RouteOutcome, path.target(httpio.RouteOutcome), func(w http.ResponseWriter, r *http.Request) {
		if p := o.serve(w, r, path); p != nil {
			p.Write(w)
		}
	})
}

func (o *Outcomes) serve(w http.ResponseWriter, r *http.Request, path *actorPath) *httpio.Problem {
	id, err := path.id()
	if err != nil {
		return httpio.ProblemOf(err, o.Names)
	}
	values, p := httpio.ParseQuery(r, "method", "age")
	if p != nil {
		return p
	}
	var m *dispatch.Method
	if name := values.Get("method"); name != "" {
		var u *httpio.UnknownName
		m, u = o.Kinds.Find(id.Kind, name)
		if u != nil {
			return httpio.NotFound(u)
		}
		if m.Query {
			return httpio.Invalid("%s is a query and has no outcome; repeat the query", m)
		}
	}
	var age time.Duration
	if text := values.Get("age"); text != "" {
		age, err = apitypes.ParseDuration(text)
		if err != nil {
			return httpio.Invalid("age=%.40q: %v", text, err)
		}
	}
	key, given, p := idempotencyKey(r.Header)
	if !given {
		return httpio.Invalid("%s is missing; it identifies the command", apitypes.HeaderIdempotencyKey)
	}
	call := &messages.Call{Kind: id.Kind, Key: id.Key, Method: values.Get("method")}
	if p == nil {
		p = o.Parser.SetIdempotencyKey(call, key)
	}
	if p != nil {
		return p
	}
	timeout, p := o.Parser.Timeouts.OfHeader(r.Header)
	if p != nil {
		return p
	}
	outcome, reply, err := o.resolve(r.Context(), call, age, timeout)
	if err != nil {
		httpio.Error(w, err, o.Names)
		return nil
	}
	w.Header().Set(apitypes.HeaderPartition, strconv.FormatUint(reply.GetPartition(), 10))
	w.Header().Set(apitypes.HeaderIndex, strconv.FormatUint(outcome.GetIndex(), 10))
	httpio.WriteJSON(w, http.StatusOK, outcomeView(m, outcome))
	return nil
}

// deletionTurn is the method of a deletion in an outcome.
const deletionTurn = "delete"

// resolve returns the outcome of a call, of which it needs the actor, the request ID and, if the
// caller named one, the method. Keys can be guessed, so the caller gets only the outcomes of
// methods that it may call.
func (o *Outcomes) resolve(
	ctx context.Context, c *messages.Call, age, timeout time.Duration,
) (*messages.OutcomeOf, *messages.Reply, error) {
	caller := o.Callers.Of(ctx)
	actor := actors.ActorID{Kind: c.GetKind(), Key: c.GetKey()}
	auth.SetCaller(c, caller.Identity)
	id := c.GetRequest()
	allows := func(method string) bool { return caller.AllowsActor(access.Call, actor, method) }
	denied := func(text string) error {
		o.Callers.RecordRejection(caller, c.GetKind(), c.GetMethod(), text)
		return &actors.Error{Code: actors.CodeForbidden, Message: fmt.Sprintf("%.80s %s", caller.Name, text)}
	}
	if !allows(c.GetMethod()) {
		return nil, nil, denied("needs " + caller.LacksActor(access.Call, actor, c.GetMethod()))
	}
	if !anyCommand(o.Kinds.Get(c.GetKind()), allows) {
		return nil, nil, denied("may call no command of " + c.GetKind() + ", so it cannot resolve or fence one")
	}
	outcome, reply, err := o.Reader.Resolve(ctx, &actors.Request{
		Kind: c.GetKind(), Key: c.GetKey(), Client: id.GetClient(),
		Sequence: id.GetSequence(), KeyAlias: c.GetKeyAlias(), Made: time.Now().Add(-age),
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
		return nil, nil,
			denied("may call only some methods, and an earlier release stored this key without its method; retry the command with its key")
	case method == deletionTurn && allows(dispatch.DeletionName):
	case !allows(method):
		return nil, nil, denied("may not call the command that used this idempotency key")
	}
	return outcome, reply, nil
}

// anyCommand reports whether allows accepts one of the kind's commands, or its deletion.
func anyCommand(k *dispatch.Kind, allows func(method string) bool) bool {
	return allows(dispatch.DeletionName) ||
		slices.ContainsFunc(k.Callable, func(name string) bool { return !k.Methods[name].Query && allows(name) })
}

// outcomeView converts an outcome; m is nil if the method is unknown.
func outcomeView(m *dispatch.Method, o *messages.OutcomeOf) *apitypes.OutcomeView {
	v := &apitypes.OutcomeView{State: strings.TrimPrefix(strings.ToLower(o.GetState().String()), "outcome_state_")}
	switch o.GetState() {
	case messages.OutcomeState_OUTCOME_STATE_COMMITTED:
		showReply(v, m, o)
	case messages.OutcomeState_OUTCOME_STATE_REJECTED:
		v.Rejection = &apitypes.RejectionProblem{Code: o.GetRejection().GetCode(), Message: o.GetRejection().GetMessage()}
	case messages.OutcomeState_OUTCOME_STATE_FENCED:
		v.Note = "it did not run and never will; retry with a new key"
	case messages.OutcomeState_OUTCOME_STATE_FORGOTTEN:
		v.Note = "the call is too old to be remembered; read the actor to check"
	case messages.OutcomeState_OUTCOME_STATE_UNSPECIFIED:
	}
	return v
}

func showReply(v *apitypes.OutcomeView, m *dispatch.Method, o *messages.OutcomeOf) {
	var message proto.Message
	switch {
	case o.GetReplyDropped():
		v.Note = "the reply was too large to store, or was erased; read the actor to check"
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
	c := apitypes.ContentOf(string(m.Reply.Descriptor().FullName()), message, o.GetReply())
	v.Reply, v.Payload, v.Note = c.JSON, c.Payload, c.Note
}
