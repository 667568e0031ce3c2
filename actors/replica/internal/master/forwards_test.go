package master

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/actors/replica/internal/apply"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/internal/errtext"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// wantStored checks what retries and outcomes get: from the master's memory, from the log, and from the rows.
func (g *groups) wantStored(p planCall, want string) {
	g.t.Helper()
	for _, next := range []func(){g.of(p.call.GetKey()).failOver, g.restartAll, g.passes} {
		retry := g.call(p.call)
		wantExactly(g.t, "retry", retry.result(), want)
		wantExactly(g.t, "replayed, origin", fmt.Sprint(retry.GetReplayed(), retry.GetOrigin()), "true 0")
		wantExactly(g.t, "outcome", g.outcome(p), want)
		next()
	}
}

func (g *groups) wantRowsWith(text string, inSessions, apart int) {
	g.t.Helper()
	wantExactly(g.t, "sessions and own rows with "+text, fmt.Sprint(g.rowsWith(text)), fmt.Sprint(inSessions, apart))
}

// answerTurns lists the committed turns of ReplyTo and IfRejected, by the codes of their rejections.
func (g *groups) answerTurns() string {
	var codes []string
	for _, e := range g.turns() {
		if e.GetMethod() == planAnswered.Name() {
			codes = append(codes, e.GetRejection().GetCode())
		}
	}
	return fmt.Sprintf("%q", codes)
}

// All receivers handle an internal command.
func TestCallerGetsTheForwardedReply(t *testing.T) {
	for plan, want := range map[string]string{
		"a1: >b1":                        "reply of b1",
		"a1: >c1":                        "reply of c1",
		"a1: >c1; c1: +5000":             "reply of c1 +5000",
		"a1: >c1; c1: empty":             "nothing",
		"a1: >c1; c1: reject":            "rejected by c1",
		"a1: >b1; b1: >a2":               "reply of a2",
		"a1: >c1; c1: >d1; d1: >e1":      "reply of e1",
		"a1: >c1; c1: >e1; e1: empty":    "nothing",
		"a1: >c1; c1: d1 e1":             "reply of c1",
		"a1: >b1; b1: c1":                "reply of b1",
		"a1: >c1 e1":                     "reply of c1",
		"a1: >c1 e1; e1: reject":         "rejected by e1",
		"a1: b1 c1 d1 e1 >f1":            "reply of f1",
		"a1: b1 c1 d1 e1 >f1; f1: empty": "nothing",
		"a1: c1 >b1":                     "reply of b1",
		"a1: c1; c1: >e1":                "reply of a1",
		"a1: c1 >f1; c1: >e1":            "reply of f1",
	} {
		t.Run(plan, func(t *testing.T) {
			g := newGroups(t, shared.Limits{})
			p := g.run(plan)
			wantExactly(t, "result", p.result(), want)
			wantExactly(t, "replayed, origin", fmt.Sprint(p.GetReplayed(), p.GetOrigin()), "false 0")
			runs := len(g.ran)
			g.wantStored(p, want)
			wantExactly(t, "runs after the retries", len(g.ran), runs)
		})
	}
}

func TestClientCannotCallTheReceiverOfAForward(t *testing.T) {
	g := newGroups(t, shared.Limits{})
	wantExactly(t, "direct call", g.call(planOf(planContinue.Name(), "c1:")).result(), "INVALID")
	p := g.call(planOf(planStart.Name(), "a1: >c1"))
	g.settle()
	wantExactly(t, "forward without a request ID", p.result(), "reply of c1")
}

func TestForwardTakesTheEntriesOfAnAtomicSend(t *testing.T) {
	for plan, want := range map[string]string{"a1: >b1": "b1 a1", "a1: >c1": "a1? | c1 | a1!"} {
		for _, plan := range []string{plan, strings.ReplaceAll(plan, ">", "")} {
			g := newGroups(t, shared.Limits{})
			g.run(plan)
			wantExactly(t, plan, g.entries(), want)
		}
	}
}

func TestForwardNeedsLevel7(t *testing.T) {
	g := newGroups(t, shared.Limits{})
	g.setLevel(ring.Level6)
	p := g.run("a1: >c1")
	wantExactly(t, "result, advice", fmt.Sprint(p.result(), " ", strings.Contains(p.GetMessage(), "upgrade finalize")), "FAILED true")
	g.wantValue(0, "a1 c1")
}

func TestFailoverNeverEmptiesAForwardedReply(t *testing.T) {
	for name, c := range map[string]struct{ padding, limit int }{
		"inline": {100, 0}, "apart": {5000, 0}, "above the limit, inline": {100, 50}, "above the limit, apart": {5000, 50},
	} {
		t.Run(name, func(t *testing.T) {
			create := func(t *testing.T) *groups { return newGroups(t, shared.Limits{StoredReplyBytes: c.limit}) }
			want := fmt.Sprint("reply of f1 +", c.padding)
			plan := fmt.Sprint("a1: b1 c1 >d1; d1: e1 >f1; f1: a2 +", c.padding)
			afterEachFailover(t, create, plan, func(g *groups, first, retry planCall) {
				// The limit applies only once the transaction has ended.
				if limited := c.limit > 0 && first.result() == want; !limited || retry.result() != "dropped" {
					wantExactly(g.t, "retry", retry.result(), want)
				}
				wantExactly(g.t, "first call", first.result() == want || first.result() == "OUTCOME_UNKNOWN", true)
				g.wantValue(1, "a1 b1 c1 d1 e1 f1 a2")
			})
		})
	}
}

func TestLargestReplySurvivesAFailover(t *testing.T) {
	const padding = actors.ReplyBytesMax - 100
	g := newGroups(t, shared.Limits{})
	p := g.start(fmt.Sprint("a1: c1 >e1; e1: +", padding))
	g.step(3)
	g.restartAll()
	g.settle()
	g.wantStored(p, fmt.Sprint("reply of e1 +", padding))
}

func TestAnswerOfAnAtomicSendStoresOnlyAForwardedReply(t *testing.T) {
	for name, c := range map[string]struct {
		plan              string
		limit             int
		inSessions, apart int
	}{
		"not forwarded":   {"a1: c1; c1: +5000", 0, 0, 0},
		"small":           {"a1: >c1; c1: +4000", 0, 1, 0},
		"large":           {"a1: >c1; c1: +5000", 0, 0, 1},
		"within a limit":  {"a1: >c1; c1: +5000", 6000, 0, 1},
		"above the limit": {"a1: >c1; c1: +100", 50, 0, 1},
	} {
		t.Run(name, func(t *testing.T) {
			g := newGroups(t, shared.Limits{StoredReplyBytes: c.limit})
			g.start(c.plan)
			g.step(1)
			g.wantRowsWith("reply of c1", c.inSessions, c.apart)
			wantExactly(t, "marked as apart", g.turns()[1].GetReplyApart(), c.apart > 0)
		})
	}
}

// A sole answer would replace the session's row unread, and leave the reply's row behind.
func TestConfirmedForwardedReplyLeavesNoRow(t *testing.T) {
	for name, between := range map[string]func(*groups){
		"same master": func(*groups) {}, "new master": (*groups).restartAll,
	} {
		t.Run(name, func(t *testing.T) {
			g := newGroups(t, shared.Limits{StoredReplyBytes: 50}) // so the caller's answer stores no copy
			g.run("a1: >c1; c1: +5000")
			g.wantRowsWith("reply of c1", 0, 1)
			between(g)
			g.run("a1: c2")
			g.wantRowsWith("reply of c1", 0, 0)
		})
	}
}

func TestAtomicSendsKeepTheirSoleAnswersWithoutAReplyApart(t *testing.T) {
	g := newGroups(t, shared.Limits{})
	for range 2 {
		g.log = nil
		g.run("a1: >c1")
		wantExactly(t, "sole answer", g.turns()[1].GetSoleAnswer(), true)
		g.restartAll()
	}
}

// The turns within a segment store no answers, so they need no copy.
func TestEntryHasAForwardedReplyAtMostTwice(t *testing.T) {
	g := newGroups(t, shared.Limits{})
	g.run("a1: b1 >a2; a2: >b2; b2: >a3; a3: +5000")
	var copies []string
	for _, e := range g.turns() {
		if len(e.GetReply()) > 5000 {
			copies = append(copies, e.GetKey())
		}
	}
	wantExactly(t, "turns with the reply", strings.Join(copies, " "), "a3 a1")
}

func TestHeldReplyCountsTwiceIfItIsForwarded(t *testing.T) {
	for plan, want := range map[string]string{"a1: b1 a2": "a2 b1 a1", "a1: >b1 a2": "a1? b1? | a2 | b1! a1!"} {
		g := newGroups(t, shared.Limits{})
		g.run(fmt.Sprint(plan, "; b1: +", heldBytesMax/2))
		wantExactly(t, plan, g.entries(), want)
	}
}

func TestSenderGetsTheForwardedReply(t *testing.T) {
	for plan, want := range map[string]struct{ result, answers string }{
		"a1: ~c1; c1: >e1":              {"reply of a1", "a1 got reply of e1 from c1"},
		"a1: ~c1; c1: >d1; d1: +5000":   {"reply of a1", "a1 got reply of d1 +5000 from c1"},
		"a1: ~c1; c1: >e1; e1: empty":   {"reply of a1", "a1 got nothing from c1"},
		"a1: ~c1; c1: >e1; e1: reject":  {"reply of a1", "a1 got no from c1"},
		"a1: ?c1; c1: >e1":              {"reply of a1", "a1 got reply of e1 from c1"},
		"a1: ?b1; b1: >a2":              {"reply of a1", "a1 got reply of a2 from b1"},
		"a1: ?c1; c1: >e1; e1: reject":  {"rejected by e1", ""},
		"a1: ?c1 >e1":                   {"reply of e1", "a1 got reply of c1 from c1"},
		"a1: ?b1 >e1":                   {"reply of e1", "a1 got reply of b1 from b1"},
		"a1: >c1; c1: ?d1; d1: >e1":     {"reply of c1", "c1 got reply of e1 from d1"},
		"a1: >c1 ?d1; d1: >e1":          {"reply of c1", "a1 got reply of e1 from d1"},
		"a1: >c1 ?b1; b1: >e1":          {"reply of c1", "a1 got reply of e1 from b1"},
		"a1: ?c1 >d1; c1: >e1":          {"INVALID", ""},
		"a1: ~c1; c1: d1 >e1; e1: >f1 ": {"reply of a1", "a1 got reply of f1 from c1"},
	} {
		t.Run(plan, func(t *testing.T) {
			g := newGroups(t, shared.Limits{})
			wantExactly(t, "result", g.run(plan).result(), want.result)
			wantExactly(t, "answers", strings.Join(g.answers, ", "), want.answers)
		})
	}
}

func TestSenderGetsTheForwardedReplyAfterEachFailover(t *testing.T) {
	for _, plan := range []string{"a1: ~c1; c1: >e1; e1: +5000", "a1: ?c1; c1: >e1; e1: +5000"} {
		t.Run(plan, func(t *testing.T) {
			create := func(t *testing.T) *groups { return newGroups(t, shared.Limits{StoredReplyBytes: 50}) }
			afterEachFailover(t, create, plan, func(g *groups, _, _ planCall) {
				// The handler runs again if its turn is lost.
				wantExactly(g.t, "answers", strings.Join(slices.Compact(g.answers), ", "), "a1 got reply of e1 +5000 from c1")
				wantExactly(g.t, "rejections of the committed turns of ReplyTo", g.answerTurns(), `[""]`)
				g.wantValue(1, "a1 c1 e1")
			})
		})
	}
}

// The answer to an ordinary send has no reply that an erasure would have to find.
func TestSessionOfSendsStoresNoForwardedReply(t *testing.T) {
	g := newGroups(t, shared.Limits{})
	send := planOf(planContinue.Name(), "a1: >c1; c1: +5000")
	send.Request = &messages.RequestID{Client: rows.SendSession(5), Sequence: 1, LowWater: 1}
	p := g.call(sentByCounter("e1", send))
	g.settle()
	wantExactly(t, "code", p.GetCode(), messages.Code_CODE_OK)
	g.wantRowsWith("reply of c1", 0, 1) // the answer of c1 itself
}

func TestTimerForwards(t *testing.T) {
	for plan, want := range map[string]int64{"a1: >c1": 1, "a1: >b1; b1: c1": 1, "a1: >c1; c1: reject": 0} {
		g := newGroups(t, shared.Limits{})
		g.call(planOf(planLater.Name(), plan))
		for range 2 {
			g.of("a1").now += int64(time.Hour)
			for range 3 {
				g.tick()
			}
			g.settle()
		}
		g.wantValue(want, "a1 c1")
		wantExactly(t, "firings", strings.Count(fmt.Sprint(g.ran), "a1"), 1)
	}
}

func TestRestoredTurnHasItsForwardedReply(t *testing.T) {
	reply := encode(wrapperspb.String("reply of c1"))
	origin := protocol.ActorTag("counter", "c1")
	for name, c := range map[string]struct {
		plan    string
		restore func(*messages.Turn)
		want    string
	}{
		"forwarded": {"a1: >c1", func(e *messages.Turn) { e.Reply, e.ReplyOrigin = reply, origin }, "reply of c1"},
		"empty":     {"a1: >c1", func(*messages.Turn) {}, "nothing"},
		"lost":      {"a1: >c1", func(e *messages.Turn) { e.ReplyLost = true }, "dropped"},
		"its own":   {"a1: c1", func(*messages.Turn) {}, "reply of a1"},
	} {
		t.Run(name, func(t *testing.T) {
			g := newGroups(t, shared.Limits{})
			p := g.start(c.plan)
			g.network, g.submitted = nil, nil
			g.of("a1").changePreparedRow(func(row *messages.PreparedTurn) {
				row.Committed = true
				c.restore(row.GetTurn())
			})
			g.wantStored(p, c.want)
			wantExactly(t, "sends", len(g.submitted), 0)
			g.wantValue(1, "a1")

			g.run("e1: >c1") // leaves the note that a restore brings with the reply
			g.call(eraseOf("c1"))
			g.settle()
			g.wantRowsWith("reply of c1", 0, 0)
		})
	}
}

// Its row has its own reply, which must not pass for the forwarded one.
func TestRestoredTurnThatOnlyPassesAReplyStoresNone(t *testing.T) {
	g := newGroups(t, shared.Limits{})
	g.start("c1: a1 >e1")
	g.step(1)
	g.of("a1").changePreparedRow(func(row *messages.PreparedTurn) { row.Committed = true })
	wantExactly(t, "answer", g.call(g.submitted[0]).result(), "nothing")
	row := &messages.PreparedTurn{Turn: &messages.Turn{Key: "a1", Reply: []byte("own")}, Sends: []*messages.Send{{Forward: true}}}
	wantExactly(t, "answer of the next actor", restoredAnswer(row), nil)
}

func TestErasureOfTheReceiverRemovesItsForwardedReplies(t *testing.T) {
	for _, plan := range []string{
		"a1: >c1", "a1: >c1; c1: +5000", "a1: b1 e1 >c1", "a1: >e1; e1: >c1; c1: f1", "c2: >c1", "d1: >c1", "a1: >c2; c2: >c1",
	} {
		for _, restart := range []bool{false, true} {
			t.Run(fmt.Sprint(plan, " ", restart), func(t *testing.T) {
				g := newGroups(t, shared.Limits{})
				p := g.run(plan)
				other := g.run("a1: >c3")
				if restart {
					g.restartAll()
				}
				g.call(eraseOf("c1"))
				g.settle()
				g.wantStored(p, "dropped")
				g.wantStored(other, "reply of c3")
				g.wantRowsWith("reply of c1", 0, 0)
			})
		}
	}
}

func TestErasureOfAnActorThatOnlyPassedAReplyLeavesIt(t *testing.T) {
	g := newGroups(t, shared.Limits{})
	p := g.run("a1: c1 >d1; d1: >e1")
	g.call(eraseOf("c1"))
	g.call(eraseOf("d1"))
	g.settle()
	g.wantStored(p, "reply of e1")
}

func TestErasureWaitsForAForwardedReplyOnItsWay(t *testing.T) {
	g := newGroups(t, shared.Limits{})
	p := g.start("a1: >c1")
	g.step(1)
	reply := g.network[0]
	g.network = nil
	g.call(eraseOf("c1"))
	g.deliverAll()
	g.network = append(g.network, reply)
	g.settle()
	wantExactly(t, "result", p.result(), "reply of c1")
	g.wantStored(p, "dropped")
	g.wantRowsWith("reply of c1", 0, 0)
}

// loseReply runs a plan until e1 has committed. Then e1 is erased, and the masters that have not got its reply fail.
func (g *groups) loseReply(plan string) (retry planCall) {
	p := g.start(plan)
	for !slices.Contains(g.ran, "e1") {
		wantExactly(g.t, "the plan goes on", g.step(1), true)
	}
	g.call(eraseOf("e1"))
	g.of("a1").failOver()
	g.of("c1").failOver()
	retry = g.call(p.call)
	g.settle()
	g.wantRowsWith("reply of e1", 0, 0)
	return retry
}

func TestCallerLearnsThatAnErasureHasRemovedItsReply(t *testing.T) {
	for plan, keys := range map[string]string{
		"a1: >e1": "a1", "a1: >e1; e1: +5000": "a1", "a1: b1 c1 >e1": "a1 b1 c1", "a1: >c1; c1: >d1; d1: >e1": "a1 c1 d1",
	} {
		t.Run(plan, func(t *testing.T) {
			g := newGroups(t, shared.Limits{})
			retry := g.loseReply(plan)
			wantExactly(t, "result", retry.result(), "dropped")
			wantExactly(t, "names the erasure", errtext.ReplyErased.In(retry.GetMessage()), true)
			g.wantStored(retry, "dropped")
			g.wantValue(1, keys)
		})
	}
}

// Clients of earlier releases would take it for an empty reply unless it is marked as replayed.
func TestFirstAttemptLearnsThatItsReplyIsLost(t *testing.T) {
	g := newGroups(t, shared.Limits{})
	p := g.start("a1: >c1; c1: >e1")
	g.step(2)
	g.call(eraseOf("e1"))
	g.of("c1").failOver()
	g.settle()
	wantExactly(t, "result, replayed", fmt.Sprint(p.result(), " ", p.GetReplayed()), "dropped true")
	wantExactly(t, "names the erasure", errtext.ReplyErased.In(p.GetMessage()), true)
}

func TestSenderDoesNotTakeALostReplyForAnEmptyOne(t *testing.T) {
	for _, plan := range []string{"a1: ~c1; c1: >e1", "a1: ?c1; c1: >e1", "a1: ?c1; c1: >d1; d1: >e1"} {
		t.Run(plan, func(t *testing.T) {
			g := newGroups(t, shared.Limits{})
			wantExactly(t, "result", g.loseReply(plan).result(), "reply of a1")
			wantExactly(t, "replies and compensations", strings.Join(g.answers, ", "), "")
			wantExactly(t, "rejections of the committed turns of ReplyTo", g.answerTurns(), `["reply_lost"]`)
			g.wantValue(1, "a1 c1")
		})
	}
}

func TestReceiverErasesItself(t *testing.T) {
	for _, plan := range []string{"a1: >c1; c1: erase", "c2: >c1; c1: erase", "d1: >c1; c1: erase", "a1: >c1; c1: erase e1"} {
		t.Run(plan, func(t *testing.T) {
			g := newGroups(t, shared.Limits{})
			p := g.run(plan)
			wantExactly(t, "result", p.result(), "reply of c1")
			g.wantStored(p, "dropped")
			g.wantRowsWith("reply of c1", 0, 0)
		})
	}
	create := func(t *testing.T) *groups { return newGroups(t, shared.Limits{}) }
	afterEachFailover(t, create, "a1: >c1; c1: erase", func(g *groups, _, retry planCall) {
		wantExactly(g.t, "retry has the reply or lacks it", retry.result() == "reply of c1" || retry.result() == "dropped", true)
		g.wantRowsWith("reply of c1", 0, 0)
		g.wantValue(1, "a1")
	})
}

func TestErasureGoesOnlyWhereRepliesMayBe(t *testing.T) {
	const all = "[1 2 3 4 5 6]"
	for plan, want := range map[string]string{
		"a1: c1":             "[]",
		"a1: >c1; c1: empty": "[]",
		"a1: >c1; c1: >e1":   "[]",
		"a1: >d1":            "[]",
		"c2: >c1":            "[3]",
		"d1: >c1":            all,
		"a1: >c2":            all,
		"a1: c2 >c1":         all,
	} {
		g := newGroups(t, shared.Limits{})
		g.run(plan)
		g.log = nil
		g.call(eraseOf("c1"))
		var partitions []uint64
		for _, s := range g.turns()[0].GetSends() {
			partitions = append(partitions, s.GetPartition())
		}
		wantExactly(t, plan, fmt.Sprint(partitions), want)
	}
}

// Whether a replica would erase such an answer depends on when it writes its rows.
func TestAnswerWithAnOriginLeavesTheEntryThatErasesOrigins(t *testing.T) {
	for plan, want := range map[string]string{
		"a1: >c1":               "3/ | c1",
		"a1: c1":                "3/ c1",
		"a1: c2 >c1":            "3/ | c1 c2",
		"a1: c2 d2; d2: fail":   "3/ | c2",
		"a1: c2 d2; d2: reject": "3/ | d2 c2",
	} {
		t.Run(plan, func(t *testing.T) {
			g := newGroups(t, shared.Limits{})
			g.start(plan)
			f := g.of("c1")
			f.env.Cfg.Limits.RoundsInFlight = 1
			g.holdEntries(true)
			g.call(command("c3", "Add", 1, 0)) // the next entry stays open until this one is committed
			erase := &messages.Call{
				Kind: actors.SubscriptionKind, Key: ring.CursorKey(3, ""), Method: apply.EraseRejectionsMethod,
				Request: &messages.RequestID{Client: rows.SendSession(3), Sequence: 1, LowWater: 1},
			}
			f.Request(&call.Request{Call: sentByCounter("c1", erase), Partition: 3, Done: func(*messages.Reply) {}})
			g.step(1)
			g.holdEntries(false)
			wantExactly(t, "entries", g.entries(), "a1? | c3 | "+want)
		})
	}
}
