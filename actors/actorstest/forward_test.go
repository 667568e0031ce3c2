package actorstest_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/actorstest"
)

var (
	relayStart    = actors.NewCommand[text, text]("relay", "Start")
	relayContinue = actors.NewInternalCommand[text, text]("relay", "Continue")
	relayAnswered = actors.NewInternalCommand[text, text]("relay", "Answered")
)

// relays follow a plan such as "a: b >c; c: reject", which starts at a. Each takes the steps after its key, and replies "reply of
// KEY". A key is an atomic send. With ">" it is a forward, with "?" it has ReplyTo, and with "~" it has ReplyTo and is not atomic.
type relays struct {
	*actorstest.World
	t       *testing.T
	answers []string
}

func newRelays(t *testing.T) *relays {
	r := &relays{t: t}
	r.World = actorstest.New(t, actors.Define("relay", actors.On(relayStart, followPlan), actors.On(relayContinue, followPlan),
		actors.On(relayAnswered, func(tx writerTx, m text) (text, error) {
			r.answers = append(r.answers, fmt.Sprintf("%s got %q from %s", tx.Actor().Key, m.GetValue(), tx.From().Key))
			return nil, nil
		})))
	return r
}

func followPlan(tx writerTx, plan text) (reply text, err error) {
	key := tx.Actor().Key
	tx.State.Value += "+"
	reply = wrapperspb.String("reply of " + key)
	_, steps, _ := strings.Cut(plan.GetValue(), key+":")
	steps, _, _ = strings.Cut(steps, ";")
	for step := range strings.FieldsSeq(steps) {
		switch rest := step[1:]; {
		case step == "reject":
			return nil, actors.Reject(key, "closed")
		case step == "erase":
			tx.Erase()
		case step == "empty":
			reply = nil
		case step == "later" && tx.State.GetValue() == "+":
			relayContinue.Schedule(tx, plan, actors.In(time.Hour))
			return nil, nil
		case step == "later":
		case step[0] == '>':
			reply, err = relayContinue.Forward(tx, rest, plan)
		case step[0] == '?':
			relayContinue.Send(tx, rest, plan, actors.Atomic(), actors.ReplyTo(relayAnswered))
		case step[0] == '~':
			relayContinue.Send(tx, rest, plan, actors.ReplyTo(relayAnswered), actors.IfRejected(relayAnswered, wrapperspb.String("no")))
		default:
			relayContinue.Send(tx, step, plan, actors.Atomic())
		}
	}
	return reply, err
}

// run calls a with the plan as its idempotency key, and describes the result.
func (r *relays) run(plan string) string {
	reply, err := relayStart.Call(r.t.Context(), r, "a", wrapperspb.String(plan), actors.Idempotent(plan))
	r.Settle()
	switch e, _ := errors.AsType[*actors.Error](err); {
	case err == nil:
		return reply.GetValue()
	case e.Committed:
		return "dropped"
	case e.Rejection != nil:
		return "rejected by " + e.Rejection.GetCode()
	}
	return actors.CodeName(actors.CodeOf(err))
}

func (r *relays) turns(key string) int {
	return len(actorstest.State[text](r.World, actors.ActorID{Kind: "relay", Key: key}).GetValue())
}

func TestForward(t *testing.T) {
	for plan, want := range map[string]struct{ result, answers string }{
		"a: >b":                   {"reply of b", ""},
		"a: >b; b: empty":         {"", ""},
		"a: >b; b: reject":        {"rejected by b", ""},
		"a: >b; b: >c; c: >d":     {"reply of d", ""},
		"a: >b; b: c d":           {"reply of b", ""},
		"a: b c >d":               {"reply of d", ""},
		"a: >b c":                 {"reply of b", ""},
		"a: >b c; c: reject":      {"rejected by c", ""},
		"a: b; b: >c":             {"reply of a", ""},
		"a: b >d; b: >c":          {"reply of d", ""},
		"a: >b >c":                {"failed", ""},
		"a: ~b; b: >c":            {"reply of a", `a got "reply of c" from b`},
		"a: ~b; b: >c; c: reject": {"reply of a", `a got "no" from b`},
		"a: ?b; b: >c":            {"reply of a", `a got "reply of c" from b`},
		"a: ?b; b: >c; c: reject": {"rejected by c", ""},
		"a: ?b >c":                {"reply of c", `a got "reply of b" from b`},
		"a: >b ?c; c: >d":         {"reply of b", `a got "reply of d" from c`},
		"a: >b; b: ?c; c: >d":     {"reply of b", `b got "reply of d" from c`},
		"a: ?b >d; b: >c":         {"invalid", ""},
	} {
		r := newRelays(t)
		for _, attempt := range []string{"first call", "retry"} {
			got := r.run(plan)
			if answers := strings.Join(r.answers, ", "); got != want.result || answers != want.answers {
				t.Errorf("%s of %q: got %q and the answers [%s], want %q", attempt, plan, got, answers, want)
			}
			if committed := want.result == "" || strings.HasPrefix(want.result, "reply"); committed != (r.turns("a") == 1) {
				t.Errorf("%s of %q: a has taken %d turns", attempt, plan, r.turns("a"))
			}
			r.Restart()
		}
	}
}

func TestTimerForwards(t *testing.T) {
	r := newRelays(t)
	r.run("a: later >b")
	r.Advance(2 * time.Hour)
	if r.turns("a") != 2 || r.turns("b") != 1 {
		t.Errorf("a has taken %d turns and b %d, want 2 and 1", r.turns("a"), r.turns("b"))
	}
}

func TestErasureRemovesForwardedReplies(t *testing.T) {
	for _, c := range []struct{ plan, erased, want string }{
		{"a: >b", "b", "dropped"},
		{"a: >b", "a", "dropped"},
		{"a: >b; b: >c", "c", "dropped"},
		{"a: >b; b: >c", "b", "reply of c"},
		{"a: b >c", "b", "reply of c"},
		{"a: b", "b", "reply of a"},
		{"a: >b; b: empty", "b", ""}, // it has no data
	} {
		r := newRelays(t)
		r.run(c.plan)
		if err := r.EraseActor(t.Context(), actors.ActorID{Kind: "relay", Key: c.erased}); err != nil {
			t.Fatal(err)
		}
		if got := r.run(c.plan); got != c.want {
			t.Errorf("the retry of %q after the erasure of %s: got %q, want %q", c.plan, c.erased, got, c.want)
		}
	}
}

func TestReceiverOfAForwardErasesItself(t *testing.T) {
	r := newRelays(t)
	for _, c := range []struct{ plan, want string }{
		{"a: >b; b: erase", "reply of b"},
		{"a: >b; b: erase", "dropped"},
		{"a: >b", "reply of b"},
		{"a: >b", "reply of b"}, // the erasure was earlier
		{"a: c >d; c: erase", "reply of d"},
		{"a: c >d; c: erase", "reply of d"},
	} {
		if got := r.run(c.plan); got != c.want {
			t.Errorf("%q: got %q, want %q", c.plan, got, c.want)
		}
	}
}
