package master

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/messages"
)

// routeOf returns the first group's route for the sends to some keys. A star marks a send that overtakes another.
func (g *groups) routeOf(t *turn, keys string) string {
	var sends []*messages.Send
	for key := range strings.FieldsSeq(keys) {
		key, overtakes := strings.CutSuffix(key, "*")
		sends = append(sends, &messages.Send{Kind: "counter", Key: key, Overtakes: overtakes})
	}
	var routed []string
	for _, s := range g.of("a").transactions.route(t, sends) {
		routed = append(routed, s.GetKey()+map[bool]string{true: "*"}[s.GetOvertakes()])
	}
	return strings.Join(routed, " ")
}

func TestRouteVisitsEachGroupOnce(t *testing.T) {
	g := newGroups(t, shared.Limits{})
	for sends, want := range map[string]string{
		"c1":             "c1",
		"b1 a2":          "b1 a2",
		"b1 c1 e1":       "b1 c1 e1",
		"e1 c1":          "e1 c1",
		"c1 b1":          "b1* c1",
		"c1 b1 d1 a2":    "b1* a2* c1 d1",
		"c1 e1 d1":       "e1* c1 d1",
		"c1 e1 d1 f1":    "c1 d1* e1 f1",
		"c1 e1 d1 a2":    "a2* e1* c1 d1",
		"b1 e1 a2 c1 f1": "b1 a2* c1* e1 f1",
	} {
		wantExactly(t, sends, g.routeOf(&turn{}, sends), want)
	}
	g.table.Assignments[4].Shared = false
	wantExactly(t, "with four groups", g.routeOf(&turn{}, "d1 c1 d2 c2 e1"), "d1 d2* c1 c2 e1")
}

func TestRouteOfALaterActor(t *testing.T) {
	g := newGroups(t, shared.Limits{})
	for name, c := range map[string]struct {
		rest        int
		early       bool
		sends, want string
	}{
		"adds no send":                  {2, false, "c1 b1", "c1 b1"},
		"adds a send":                   {2, false, "e1 c1 f1", "c1* e1 f1"},
		"keeps the marks of the others": {2, false, "b1 c1* e1", "b1 c1* e1"},
		"keeps the last actor last":     {1, false, "c1 a2 b1", "a2* c1 b1"},
		"is early":                      {1, true, "b1 c1 e1", "b1* c1* e1"},
		"is early, with one send":       {0, true, "c1", "c1*"},
	} {
		later := &turn{}
		later.Atomic = &messages.AtomicSend{Rest: make([]*messages.Send, c.rest), Overtakes: c.early}
		wantExactly(t, name, g.routeOf(later, c.sends), c.want)
	}
}

func TestRouteKeepsTheOrderAfterARestartAndBelowLevel7(t *testing.T) {
	g := newGroups(t, shared.Limits{})
	wantExactly(t, "in order", g.routeOf(&turn{transactionPart: transactionPart{inOrder: true}}, "c1 b1"), "c1 b1")
	g.setLevel(ring.Level6)
	wantExactly(t, "at level 6", g.routeOf(&turn{}, "c1 b1"), "c1 b1")
}

func TestForwardDoesNotOvertakeASendWithReplyTo(t *testing.T) {
	for replyTo, want := range map[string]string{"": "a1", "Done": "c1"} {
		sends := []*messages.Send{{Kind: "counter", Key: "c1", ReplyTo: replyTo}, {Kind: "counter", Key: "a1", Forward: true}}
		routed := newGroups(t, shared.Limits{}).of("a").transactions.route(&turn{}, sends)
		wantExactly(t, "the first receiver", routed[0].GetKey(), want)
	}
}

func TestOvertakingSendIsAMarkedCopy(t *testing.T) {
	s := &messages.Send{
		Kind: "k", Key: "b", Method: "M", Payload: []byte("p"), FromKind: "f", FromKey: "a", ReplyTo: "R", CorrelationId: "id",
		Trace: &messages.TraceContext{Sampled: true}, Forward: true,
	}
	want := proto.CloneOf(s)
	want.Overtakes = true
	wantProtoText(t, overtaking(s), "%v", want)
	wantExactly(t, "the original is marked", s.GetOvertakes(), false)
}

func TestElevenActorsInThreeGroupsTakeFiveEntries(t *testing.T) {
	const orders = 40
	g := newGroups(t, shared.Limits{})
	keys := strings.Fields("a2 b1 b2 c1 c2 d1 e1 e2 f1 f2")
	random := rand.New(rand.NewPCG(1, 2))
	for i := range orders {
		g.log, g.ran = nil, nil
		plan := "a1: " + strings.Join(keys, " ")
		wantExactly(t, plan, g.run(plan).result(), "reply of a1")
		wantExactly(t, "entries and runs of "+plan, fmt.Sprint(len(g.log), len(g.ran)), "5 11")
		if i == 0 {
			wantExactly(t, "entries", g.entries(), "a1? a2? b1? b2? | c1? c2? d1? | f2 f1 e2 e1 | d1! c2! c1! | b2! b1! a2! a1!")
		}
		random.Shuffle(len(keys), func(i, j int) { keys[i], keys[j] = keys[j], keys[i] })
	}
	g.wantValue(orders, "a1 "+strings.Join(keys, " "))
}

func TestBusyLastActorInTheFirstGroupTakesSevenEntries(t *testing.T) {
	g := newGroups(t, shared.Limits{})
	g.holdEntries(true)
	g.call(command("b2", "Add", 1, 0))
	p := g.start("a1: c1 e1 a2 d1 f1 b1 c2 e2 f2 b2")
	g.holdEntries(false)
	g.log = g.log[1:] // the command that has kept b2 busy
	g.settle()
	wantExactly(t, "reply", p.result(), "reply of a1")
	wantExactly(t, "entries", g.entries(), "a1? a2? b1? | c1? d1? c2? | e1? f1? e2? f2? | b2 | f2! e2! f1! e1! | c2! d1! c1! | b1! a2! a1!")
	g.wantValue(2, "b2")
}

func TestLastActorKeepsItsPlaceWhileItIsBusy(t *testing.T) {
	const kept, moved = "c1 b1", "b1* c1"
	for name, occupy := range map[string]func(*activation){
		"uncommitted": func(a *activation) { a.changed = &batch{entry: &messages.Entry{}} },
		"running":     func(a *activation) { a.running = &turnRun{} },
		"locked":      func(a *activation) { a.prepared = &preparedTurn{} },
		"queued":      func(a *activation) { a.queue = []*turn{{}} },
	} {
		t.Run(name, func(t *testing.T) {
			g := newGroups(t, shared.Limits{})
			f := g.of("b1")
			g.call(getOf("b1"))
			wantExactly(t, "after a query", g.routeOf(&turn{}, kept), moved)
			g.call(command("b1", "Add", 1, 0))
			wantExactly(t, "after a commit", g.routeOf(&turn{}, kept), moved)
			a := f.activeCounter("b1")
			occupy(a)
			wantExactly(t, "while it is busy", g.routeOf(&turn{}, kept), kept)
			wantExactly(t, "in the middle", g.routeOf(&turn{}, "c1 b1 d1"), "b1* c1 d1")
			a.changed, a.running = nil, nil
			a.prepared, a.queue = nil, nil
			f.skipTicksOf(busyFor - f.env.Cfg.Limits.Tick)
			wantExactly(t, "shortly afterwards", g.routeOf(&turn{}, kept), kept)
			f.env.Tick++
			wantExactly(t, "later", g.routeOf(&turn{}, kept), moved)
		})
	}
}

func TestFirstRejectionInTheOrderOfTheSendsWins(t *testing.T) {
	for plan, want := range map[string]struct{ result, ran string }{
		"a1: c1 b1; c1: reject":                         {"rejected by c1", "a1 b1 c1"},
		"a1: c1 b1; c1: reject; b1: reject":             {"rejected by c1", "a1 b1 a1 c1"},
		"a1: c1 b1; c1: reject; b1: fail":               {"rejected by c1", "a1 b1 a1 c1"},
		"a1: c1 b1; b1: reject":                         {"rejected by b1", "a1 b1 a1 c1 b1"},
		"a1: c1 b1; b1: fail":                           {"FAILED", "a1 b1 a1 c1 b1"},
		"a1: c1 b1; c1: fail; b1: reject":               {"FAILED", "a1 b1 a1 c1"},
		"a1: c1 e1 d1; c1: reject; e1: reject":          {"rejected by c1", "a1 e1 a1 c1"},
		"a1: c1 e1 d1; c1: reject; e1: fail":            {"rejected by c1", "a1 e1 a1 c1"},
		"a1: c1 e1 d1; e1: reject; d1: reject":          {"rejected by e1", "a1 e1 a1 c1 e1"},
		"a1: c1 e1 d1 f1; d1: reject; e1: reject":       {"rejected by e1", "a1 c1 d1 a1 c1 e1"},
		"a1: c1 b1; b1: b2; b2: reject; c1: reject":     {"rejected by c1", "a1 b1 b2 a1 c1"},
		"a1: c1 b1; b1: e1; e1: f1; f1: fail; c1: fail": {"FAILED", "a1 b1 e1 f1 a1 c1"},
		"a1: c1 b1; b1: e1; c1: reject":                 {"rejected by c1", "a1 b1 e1 c1"},
		"a1: c1; c1: e1 d1 f1; e1: reject; d1: reject":  {"rejected by e1", "a1 c1 d1 a1 c1 e1"},
		"a1: b1; b1: e1 a2 f1; e1: reject; a2: reject":  {"rejected by e1", "a1 b1 a2 a1 b1 e1"},
		"a1: c1 e1 f1; c1: f2; e1: reject; f2: fail":    {"FAILED", "a1 c1 f2"},
		"a1: c1 b1; b1: d1; c1: d1; d1: reject":         {"rejected by d1", "a1 b1 d1 a1 c1 d1"},
		"a1: c1 e1 d1 f1; c1: d1":                       {"INVALID", "a1 c1 a1 c1"},
	} {
		t.Run(plan, func(t *testing.T) {
			g := newGroups(t, shared.Limits{})
			p := g.run(plan)
			wantExactly(t, "result", p.result(), want.result)
			wantExactly(t, "handlers", strings.Join(g.ran, " "), want.ran)
			counts := g.of("a1").env.Transactions.Report()
			wantExactly(t, "counted transactions", counts.GetRejected()+counts.GetFailed()+counts.GetConflicts(), 1)
			g.wantValue(0, want.ran)
		})
	}
}

// The caller must get the error, not the advice to retry because the actor backs off.
func TestPanicOfAnEarlyActorCountsOnlyInItsPlace(t *testing.T) {
	g := newGroups(t, shared.Limits{})
	for range 10 {
		wantExactly(t, "behind a rejection", g.run("a1: c1 b1; c1: reject; b1: panic").result(), "rejected by c1")
	}
	wantExactly(t, "another command", g.call(command("b1", "Add", 1, 0)).value(), 1)
	wantExactly(t, "in its place", g.run("a1: c1 b1; b1: panic").result(), "FAILED")
}

// An unavailable receiver would be unavailable in any order.
func TestUnreachableEarlyActorDoesNotRestartTheTransaction(t *testing.T) {
	g := newGroups(t, shared.Limits{})
	g.of("a1").env.Cfg.Submit = func(_ *messages.Call, done func(*messages.Reply)) {
		done(&messages.Reply{Code: messages.Code_CODE_UNAVAILABLE})
	}
	wantExactly(t, "result", g.run("a1: c1 e1 d1").result(), "OVERLOADED")
	wantExactly(t, "runs", len(g.ran), 1)
}

// The row has no payload, so the caller must repeat the request.
func TestNewMasterDoesNotRestartInOrder(t *testing.T) {
	g := newGroups(t, shared.Limits{})
	p := g.start("a1: c1 e1 d1; c1: reject; e1: reject")
	g.restartAll()
	for _, want := range []string{"OVERLOADED", "rejected by c1"} {
		retry := g.call(p.call)
		g.settle()
		wantExactly(t, "retry", retry.result(), want)
	}
}

// randomPlan returns a plan for some actors, with the result of running them in the order of their sends.
func randomPlan(random *rand.Rand, keys []string) (plan, reply, failure string) {
	key, rest := keys[0], keys[1:]
	steps, others := []string{key + ":"}, ""
	reply = "reply of " + key
	forwarded := false
	switch random.IntN(16) {
	case 0:
		return key + ": reject;", "", "rejected by " + key
	case 1:
		return key + ": fail;", "", "FAILED"
	}
	for len(rest) > 0 {
		n := 1 + random.IntN(min(len(rest), 4))
		nextPlan, nextReply, nextFailure := randomPlan(random, rest[:n])
		step := rest[0]
		if !forwarded && random.IntN(3) == 0 {
			step, reply, forwarded = ">"+step, nextReply, true
		}
		steps = append(steps, step)
		others += " " + nextPlan
		failure = cmp.Or(failure, nextFailure)
		rest = rest[n:]
	}
	return strings.Join(steps, " ") + ";" + others, reply, failure
}

func TestRouteNeverChangesTheResult(t *testing.T) {
	g := newGroups(t, shared.Limits{})
	keys := strings.Fields("a1 a2 b1 b2 c1 c2 d1 e1 e2 f1")
	random := rand.New(rand.NewPCG(3, 4))
	var committed int64
	for range 200 {
		random.Shuffle(len(keys), func(i, j int) { keys[i], keys[j] = keys[j], keys[i] })
		plan, reply, failure := randomPlan(random, slices.Clone(keys))
		wantExactly(t, plan, g.run(plan).result(), cmp.Or(failure, reply))
		if failure == "" {
			committed++
		}
	}
	wantExactly(t, "many plans commit, and many do not", committed > 40 && committed < 160, true)
	g.wantValue(committed, strings.Join(keys, " "))
}
