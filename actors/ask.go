package actors

import (
	"fmt"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/internal/feature"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

const (
	// AsksMax is the maximum number of different asks of one turn.
	AsksMax = 64
	// AskWaitsMax limits how often a turn waits for answers. Its handler runs again after each wait.
	AskWaitsMax = 16
	// AskBytesMax limits the requests and answers of a turn's asks together. They stay in memory until the turn ends.
	AskBytesMax = 4 << 20
)

// Ask asks the query of the actor with this key. The asks before an [Answer.Get] run at the same time.
//
//	price := Price.Ask(tx, m.Item, &pb.PriceRequest{})
//	member := Membership.Ask(tx, m.Buyer, &pb.MembershipRequest{})
//	tx.State.Total = price.Get().Cents - member.Get().Discount
//
// Each answer was true at some moment between the arrival of the command and its commit. Nothing is locked, so the
// other actor may have changed since. Use [Atomic] for a condition that must still hold at the commit.
//
// The handler does not block. It ends without effects, and runs again from its start once the answers have arrived.
// The actor serves other requests meanwhile, so the state may differ in that run. An answer belongs to its query, key and
// request, so a request must not contain [Tx.Now]. [Tx.Rand] gives the same numbers in each run.
//
// The turn fails if the query fails, if the turn handles an atomic send, or below feature level 5.
func (q Query[Req, Rep]) Ask(tx Turn, key string, msg Req) Answer[Rep] {
	t := inTurn(tx, "Ask")
	t.require(feature.Asks, "asks")
	if t.atomic != nil {
		t.misuse("ask of %s: a turn that handles an atomic send can't ask, because its transaction holds locks; "+
			"ask in the transaction's first turn, and send the answer along", q)
	}
	if err := t.checkMethod(method{q.kind, q.name, true}); err != nil {
		t.fail("ask of %s: %w", q, err)
	}
	if err := ValidateKey(key); err != nil {
		t.fail("ask of %s: %s", q, textOf(err))
	}
	payload, err := t.activation.encode(msg)
	if err != nil {
		t.fail("ask of %s: the message does not encode: %s", q, plainText(err))
	}
	ask := &protocol.Ask{Kind: q.kind, Key: key, Method: q.name, Payload: payload}
	if len(payload) > 0 { // an empty request may be a nil interface
		ask.Request = msg.ProtoReflect().Type()
	}
	return Answer[Rep]{t, t.ask(ask)}
}

// Answer is the result of [Query.Ask]. It is valid until the handler returns.
type Answer[Rep proto.Message] struct {
	turn *turn
	ask  *protocol.Ask
}

// Get returns the query's reply. If the query has rejected, the turn is rejected with the same code. The
// message stays out, because the other actor's erasure could not reach this actor's log and stored replies.
//
// A rejection ends a timer's firing, a send or a topic's message for good. If nobody learns of it, the node logs and counts
// it. To continue instead, check [Answer.Err] first.
func (a Answer[Rep]) Get() Rep {
	if err := a.Err(); err != nil {
		a.turn.reportRejectedAsk(a.ask)
		why := Reject(RejectionOf(err).GetCode(), "its ask of %s.%s was rejected", a.ask.Kind, a.ask.Method)
		a.turn.refuse(&Error{Code: CodeRejected, Rejection: RejectionOf(why)})
	}
	reply, err := decodeReply[Rep](a.ask.Reply.GetPayload(), a.ask.Kind, a.ask.Method, true)
	if err != nil {
		a.turn.fail("ask of %s", textOf(err))
	}
	return reply
}

// reportRejectedAsk reports the end of a turn, unless its caller or sender gets the rejection. A topic only skips the message.
func (t *turn) reportRejectedAsk(q *protocol.Ask) {
	hasCaller := t.from.Kind == "" && t.fired == nil && t.task == nil
	if hasCaller || (t.from.Kind != protocol.TopicKind && (libraryTurn{t}).SenderHandlesRejection()) {
		return
	}
	t.reportIncident(protocol.AskRejected, "a turn was dropped because its ask was rejected; check Err before Get",
		"query", q.Kind+"."+q.Method, "code", q.Reply.GetRejection().GetCode())
}

// Err returns the query's rejection, or nil; see [RejectionOf].
func (a Answer[Rep]) Err() error {
	a.turn.check("Ask")
	return FromReply(a.turn.await(a.ask))
}

// ask adds an ask to the turn, with its answer if an earlier run has waited for it.
func (t *turn) ask(q *protocol.Ask) *protocol.Ask {
	p := t.pending()
	if i := slices.IndexFunc(p.asks, q.Same); i >= 0 {
		return p.asks[i]
	}
	if len(p.asks) == AsksMax {
		t.fail("the turn has more than %d asks; split it into several turns", AsksMax)
	}
	answered := t.activation.answers.Asks
	if i := slices.IndexFunc(answered, q.Same); i >= 0 {
		q = answered[i]
	}
	p.asks = append(p.asks, q)
	p.askBytes += len(q.Payload) + len(q.Reply.GetPayload())
	if p.askBytes > AskBytesMax {
		t.fail("the requests and answers of the turn's asks have more than %d bytes; ask for less", AskBytesMax)
	}
	return q
}

// askRetryAfter is the least pause after an ask that got no answer.
const askRetryAfter = 50 * time.Millisecond

// await returns the reply or rejection of an ask. Without one, it ends the handler.
func (t *turn) await(q *protocol.Ask) *messages.Reply {
	if q.Reply == nil {
		t.waitForAnswers()
	}
	switch q.Reply.GetCode() {
	case CodeOK, CodeRejected:
	case CodeFailed, CodeInvalid, CodeNotFound: // unlike an outage, these are unlikely to end by themselves
		t.fail("ask of %s.%s: %s", q.Kind, q.Method, q.Reply.GetMessage())
	default:
		t.refuse(noAnswer(q, fmt.Sprintf("its ask of %s.%s got no answer", q.Kind, q.Method)))
	}
	return q.Reply
}

// noAnswer returns the error of a turn whose ask has met an outage or an overload.
func noAnswer(q *protocol.Ask, why string) *Error {
	return &Error{
		Code: CodeOverloaded, RetryAfter: max(time.Duration(q.Reply.GetRetryAfterMs())*time.Millisecond, askRetryAfter),
		Message: fmt.Sprintf("nothing was changed, because %s: %v", why, FromReply(q.Reply)),
	}
}

// waitForAnswers ends the handler, so that the host gets the missing answers.
func (t *turn) waitForAnswers() {
	missing := &protocol.UnansweredError{Contended: t.asksAreContended()}
	for _, q := range t.effects.asks {
		if q.Reply == nil {
			missing.Asks = append(missing.Asks, q)
		}
	}
	if q := missing.Asks[0]; t.activation.answers.Waits >= AskWaitsMax {
		t.fail("ask of %s.%s: the turn has already waited %d times; make all asks before the first Get, "+
			"and keep tx.Now, and state that atomic sends change, out of their requests", q.Kind, q.Method, AskWaitsMax)
	}
	t.waitFor(missing)
}

// contendedAfter is the number of waits before which changed asks count as bad luck.
const contendedAfter = 2

// asksAreContended reports whether the turn has waited repeatedly, and has an answer that it no longer asks for.
func (t *turn) asksAreContended() bool {
	earlier := t.activation.answers
	return earlier.Waits >= contendedAfter && slices.ContainsFunc(earlier.Asks, func(q *protocol.Ask) bool {
		return !q.OfRuntime() && !slices.Contains(t.effects.asks, q) // such an ask is never among the handler's own
	})
}

func (t *turn) waitFor(missing *protocol.UnansweredError) {
	t.activation.silenceLogger()
	t.refuse(&Error{Code: CodeUnavailable, Message: missing.Error(), Err: missing})
}
