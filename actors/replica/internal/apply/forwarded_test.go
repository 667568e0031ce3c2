package apply

import (
	"testing"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

var atomicSends = string(protocol.AtomicSession(3, 2, 0))

// from makes the reply of a turn a forwarded one.
func from(origin string, t *turn) *turn {
	t.Reply = []byte(origin)
	t.ReplyOrigin = protocol.ActorTag(alice.Kind, origin)
	return t
}

// erasureFrom is the turn with which a partition learns of an erasure in another one.
func erasureFrom(key string) *turn {
	sender := &messages.Cause_Delivery{Delivery: &messages.Delivery{FromKind: alice.Kind, FromKey: key}}
	return &turn{Kind: actors.SubscriptionKind, Method: EraseRejectionsMethod, Cause: &messages.Cause{Cause: sender}}
}

func TestSessionOfAtomicSendsKeepsOnlyForwardedReplies(t *testing.T) {
	atAnyPace(t, func(f *fixture) {
		f.commit(answered("a", atomicSends, 1, 1), from("x", answered("b", atomicSends, 2, 1)), from("y", apart("c", atomicSends, 3, 1)))
		f.check("session, replies apart", "from 1 1= 2=x 3=,[y]", f.session(atomicSends), f.replies())
		f.time += 3 * f.limits.SessionTTL
		f.add(&entry{})
		f.check("much later", "from 1 1= 2=x 3=,[y]", f.session(atomicSends), f.replies())
		f.commit(answered("d", atomicSends, 4, 4))
		f.check("confirmed", "from 4 4=,[]", f.session(atomicSends), f.replies())
		f.commit(from("z", sole("e", atomicSends, 5)))
		f.check("sole answer", "from 5 5=z", f.session(atomicSends))
	})
}

func TestErasureOfItsOriginRemovesOnlyEarlierForwardedReplies(t *testing.T) {
	atAnyPace(t, func(f *fixture) {
		f.commit(from("x", answered("a", "idle", 0, 0)), from("x", apart("a", atomicSends, 1, 1)), from("y", apart("a", atomicSends, 2, 1)))
		f.commit(from("x", answered("a", "c", 1, 1)), from("y", answered("a", "c", 2, 1)))
		f.flush()
		f.commit(from("x", sole("a", "new", 0)), erasureFrom("x"), from("x", answered("a", "c", 3, 1)), erasureFrom("other"))
		f.check("sessions", "from 1 0=,from 1 0=,from 1 1= 2=y 3=x", f.session("idle"), f.session("new"), f.session("c"))
		f.check("replies apart", "[y]", f.replies())
		a := must(f.pt.StoredSession(atomicSends)).Answers.Get(1)
		f.check("dropped, erased, origin", "true,true,0", a.Dropped, a.Erased, a.Origin)
	})
}

func TestLostReplyIsNotAnEmptyOne(t *testing.T) {
	atAnyPace(t, func(f *fixture) {
		for _, client := range []string{"c", atomicSends} {
			lost := answered("a", client, 1, 1)
			lost.Reply, lost.ReplyLost = nil, true
			f.commit(lost)
			f.flush()
			a := must(f.pt.StoredSession(client)).Answers.Get(1)
			f.check("dropped, erased", "true,true", a.Dropped, a.Erased)
		}
	})
}

func TestUnansweredSendStoresNothing(t *testing.T) {
	f := newFixture(t)
	f.commit(&turn{State: whole("a"), Unanswered: &messages.RequestID{Client: []byte(atomicSends), Sequence: 1, LowWater: 1}})
	f.check("session", "none", f.session(atomicSends))
}
