package links

import (
	"cmp"
	"fmt"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/access"
	"github.com/ringmaster/ringmaster/cluster/api/internal/auth"
	"github.com/ringmaster/ringmaster/cluster/api/internal/dispatch"
	"github.com/ringmaster/ringmaster/cluster/api/internal/httpio"
	"github.com/ringmaster/ringmaster/messages"
)

// check returns the method of a call, or the reply to an invalid call. A question to a
// partition has no method.
func (l *link) check(c *messages.Call, caller *access.Identity) (*dispatch.Method, *messages.Reply) {
	if p := l.cfg.Callers.Limits.AdmitN(caller, dispatch.Count(c)); p != nil {
		return nil, httpio.OverloadedReply(p)
	}
	var m *dispatch.Method
	var problem *messages.Reply
	switch {
	case c.GetCause() != nil:
		// A client that could name a cause could impersonate any actor.
		problem = httpio.InvalidReply("the call has a cause, which only sends, timers and tasks of the cluster have; leave it out")
	case dispatch.PayloadBytes(c) > l.cfg.Limits.PayloadBytes && !messages.IsBuiltin(c.GetMethod()): // a state may be larger than a request
		problem = httpio.InvalidReply(httpio.TooLarge(l.cfg.Limits.PayloadBytes).Message)
	case c.GetQuestion().GetTogether() != nil:
		problem = checkTogether(l.cfg.Kinds, caller, c)
		m = l.cfg.Kinds.Together()
	case c.GetQuestion() != nil:
		// The errors of invalid questions list all kinds, which end users must not learn.
		problem = checkQuestion(l.cfg.Kinds, l.partitions(), c)
		if problem == nil || caller.EndUser() {
			problem = cmp.Or(permitQuestion(caller, c), problem)
		}
	default:
		problem = permit(caller, access.RouteLinkCall, c.GetKind(), c.GetKey(), dispatch.MethodOf(c))
		for _, other := range dispatch.PutTogether(c) {
			problem = cmp.Or(problem, permit(caller, access.RouteLinkCall, other.GetKind(), other.GetKey(), messages.MethodPut))
		}
		if caller.Kinds != nil && putsRelations(c) {
			problem = cmp.Or(problem, permit(caller, access.RouteLinkCall, "", "", c.GetMethod()))
		}
		if problem != nil {
			break
		}
		m, problem = checkMethod(l.cfg.Kinds, c)
	}
	if problem != nil {
		return nil, problem
	}
	if c.GetTimeoutMs() == 0 {
		c.TimeoutMs = l.cfg.Timeouts.Millis(l.cfg.Timeouts.Default)
	} else if most := uint32(l.cfg.Timeouts.Max.Milliseconds()); c.GetTimeoutMs() > most {
		c.TimeoutMs = most
	}
	if l.partitions() == 0 {
		return nil, dispatch.NoCluster()
	}
	return m, nil
}

// putsRelations reports whether a call lists or adds subscriptions and watches, which can reach actors of any kind.
func putsRelations(c *messages.Call) bool {
	if !messages.IsBuiltin(c.GetMethod()) {
		return false
	}
	step := &messages.PutStep{}
	_ = proto.Unmarshal(c.GetPayload(), step) // the master rejects an invalid step
	return step.GetListRelations() || step.Relate != nil
}

// permitQuestion returns the reply to a question that the client may not ask, else nil.
func permitQuestion(i *access.Identity, c *messages.Call) *messages.Reply {
	switch q := c.GetQuestion().GetQuestion().(type) {
	case *messages.Question_List:
		return permit(i, access.RouteLinkList, q.List.GetKind(), "", "")
	case *messages.Question_Find:
		return permit(i, access.RouteLinkRead, q.Find.GetKind(), "", "")
	case *messages.Question_Page:
		if q.Page.GetList() != nil && !q.Page.GetStates() {
			return permit(i, access.RouteLinkList, dispatch.KindOfPage(q.Page), "", "")
		}
		return permit(i, access.RouteLinkRead, dispatch.KindOfPage(q.Page), "", "")
	case *messages.Question_Indexes:
		return permit(i, access.RouteLinkList, q.Indexes.GetKind(), "", "")
	case *messages.Question_Read:
		return permit(i, access.RouteLinkRead, q.Read.GetKind(), q.Read.GetKey(), "")
	case *messages.Question_Watch:
		return permit(i, access.RouteLinkWatch, q.Watch.GetKind(), q.Watch.GetKey(), "")
	case *messages.Question_Outcome:
		// It names no kind. A client with limits may ask for requests of a session, whose ID is
		// random and so known only to its owner, but not for idempotency keys, which it could guess.
		if q.Outcome.GetRequest().GetSequence() > 0 && i.Has(access.Call) {
			return nil
		}
		if (i.Methods != nil || i.EndUser()) && i.Has(access.Call) {
			return &messages.Reply{Code: messages.Code_CODE_FORBIDDEN, Message: fmt.Sprintf(
				"%.80s may call only some methods or actors, so it cannot resolve idempotency keys over a link; "+
					"retry the command with its key", i.Name)}
		}
		return permit(i, access.RouteLinkOutcome, "", "", "")
	}
	return permit(i, "link question", "", "", "") // a kind of question without a rule
}

// permit returns the reply to a request that the client may not send, else nil.
func permit(i *access.Identity, route, kind, key, method string) *messages.Reply {
	if i == access.Everyone() {
		return nil
	}
	rule, _ := access.RuleOf(route)
	id := actors.ActorID{Kind: kind, Key: key}
	if i.AllowsActor(rule.Needs, id, method) {
		return nil
	}
	return auth.ForbiddenReply(i, rule.Needs, id, method)
}

// checkMethod checks a call of an actor.
func checkMethod(kinds *dispatch.Kinds, c *messages.Call) (*dispatch.Method, *messages.Reply) {
	m, u := kinds.Of(c)
	if u != nil {
		return nil, httpio.NotFoundReply(u)
	}
	if err := actors.ValidateKey(c.GetKey()); err != nil {
		return nil, actors.ToReply(err)
	}
	switch {
	case c.GetDelete() && (c.GetMethod() != "" || len(c.GetPayload()) > 0):
		return nil, httpio.InvalidReply("a delete has no method and no payload")
	case c.GetQuery() && !m.Query:
		return nil, httpio.InvalidReply(m.String() + " is a command, but the call is marked as a query")
	case c.GetMaxLagMs() > 0 && !m.Query:
		return nil, httpio.InvalidReply(m.String() + " is a command; only queries accept stale reads")
	}
	c.Query, c.Partition = m.Query, 0
	if id := c.GetRequest(); id != nil && !m.Query {
		if err := dispatch.CheckRequestID(id, c.GetIdempotencyKey()); err != nil {
			return nil, httpio.InvalidReply("the request ID: " + err.Error())
		}
	}
	return m, nil
}

// checkTogether checks each query of a read of one moment like a single query.
func checkTogether(kinds *dispatch.Kinds, caller *access.Identity, c *messages.Call) *messages.Reply {
	if namesActor(c) || c.GetMaxLagMs() > 0 || c.GetFollow() != nil {
		return httpio.InvalidReply("a read of one moment has only its queries: no actor, method, payload, request ID or maximum lag")
	}
	for _, q := range c.GetQuestion().GetTogether().GetQueries() {
		if problem := permit(caller, access.RouteLinkCall, q.GetKind(), q.GetKey(), q.GetMethod()); problem != nil {
			return problem
		}
		query := &messages.Call{Kind: q.GetKind(), Key: q.GetKey(), Method: q.GetMethod(), Query: true}
		if _, problem := checkMethod(kinds, query); problem != nil {
			return problem
		}
	}
	c.Query = true
	return nil
}

// namesActor reports whether a call has fields that only the call of an actor may have.
func namesActor(c *messages.Call) bool {
	return c.GetKind() != "" || c.GetKey() != "" || c.GetMethod() != "" || c.GetDelete() || c.GetRequest() != nil || len(c.GetPayload()) > 0
}

// checkQuestion returns the reply to an invalid question to a partition, else nil. The
// system partition answers no questions.
func checkQuestion(kinds *dispatch.Kinds, partitions uint32, c *messages.Call) *messages.Reply {
	if read := c.GetQuestion().GetRead(); read != nil {
		read.Related = false // a link passes answers on without filtering them by kind
		if read.GetEntries() != nil {
			return httpio.InvalidReply("a link does not serve the entries of buckets; use " + httpio.RouteEntries)
		}
	}
	kind, key, ok := dispatch.ActorOf(c.GetQuestion())
	if q, isOutcome := c.GetQuestion().GetQuestion().(*messages.Question_Outcome); isOutcome {
		id := q.Outcome.GetRequest()
		if err := dispatch.CheckRequestID(id, id.GetSequence() == 0); err != nil {
			return httpio.InvalidReply("the request ID: " + err.Error())
		}
	} else if !ok {
		return httpio.InvalidReply("the question is empty or unknown to this version; upgrade this node")
	}
	if (kind != "" && kinds.Get(kind) == nil) || (kind == "" && c.GetQuestion().GetOutcome() == nil) {
		return httpio.NotFoundReply(kinds.Unknown(kind))
	}
	if key != "" {
		if err := actors.ValidateKey(key); err != nil {
			return actors.ToReply(err)
		}
	}
	if namesActor(c) {
		return httpio.InvalidReply("a question names only a partition: no actor, method, payload or request ID")
	}
	count := uint64(partitions)
	if count == 0 {
		return dispatch.NoCluster()
	}
	if c.GetPartition() == 0 || c.GetPartition() > count {
		return httpio.InvalidReply(fmt.Sprintf("there is no partition %d to ask; there are 1 to %d", c.GetPartition(), count))
	}
	return nil
}

// traceStateMax is the length up to which the standard requires that tracestate is passed on.
const traceStateMax = 512

// checkTrace returns the span that a client sent over its link, or nil if it is invalid.
func checkTrace(c *messages.TraceContext) *messages.TraceContext {
	if len(c.GetTraceId()) != 16 || len(c.GetSpanId()) != 8 {
		return nil
	}
	c.Hops = 0
	c.State = truncateState(c.GetState())
	return c
}

// truncateState shortens a tracestate as the standard says: it removes long members first, then
// the last ones.
func truncateState(state string) string {
	const longMember = 128
	if len(state) <= traceStateMax {
		return state
	}
	var kept []byte
	for member := range strings.SplitSeq(state, ",") {
		if len(member) > longMember {
			continue
		}
		if len(kept)+len(member) > traceStateMax {
			break
		}
		kept = append(append(kept, member...), ',')
	}
	return strings.TrimSuffix(string(kept), ",")
}
