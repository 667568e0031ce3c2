package master

import (
	"slices"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/actors/replica/internal/apply"
	"github.com/ringmaster/ringmaster/actors/replica/internal/guard"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

func TestCallsThatMustNotRunAreRefused(t *testing.T) {
	hidden := actors.NewCommand[probeText, probeText]("probe", "Hidden")
	p := newProbe(t, actors.On(hidden, func(_ *actors.Tx[probeText], m probeText) (probeText, error) { return m, nil }),
		actors.Internal(hidden))
	deletingQuery := p.deletion()
	deletingQuery.Query = true
	p.run(p.script("").numbered(1, 1))
	p.want("unknown method", p.run(p.script("a").method("Unknown").numbered(2, 1)), "NOT_FOUND")
	p.want("empty key", p.run(p.script("a").to(""), p.deletion().to("")), "INVALID INVALID")
	p.want("commands as queries", p.run(p.query().method("Do").numbered(1, 1), deletingQuery), "INVALID INVALID")
	p.want("query with a used number", p.run(p.script("").method("Show").numbered(1, 1)), "OK")
	p.want("empty question", p.run(probeCall{&messages.Call{Question: &messages.Question{}}}), "INVALID")
	got := p.run(p.script("a").method("Hidden"), p.script("a").method("Hidden").sentBy("ann", 1, 0))
	p.want("internal method", got, "INVALID a")
	p.want("its advice", strings.Contains(got[0].GetMessage(), "only sends, timers"), true)
	for _, method := range []string{apply.EraseAllRejectionsMethod, protocol.EraseFromTopicsMethod} {
		ofClient := probeCall{&messages.Call{Kind: actors.SubscriptionKind, Key: "x", Method: method}}
		p.want(method, p.run(ofClient, p.script("").method(method).sentBy("ann", 2, 0)), "NOT_FOUND NOT_FOUND")
	}
	p.wantSettled()
}

func TestPlainCallCannotJoin(t *testing.T) {
	r := newRooms(t, shared.Limits{})
	got := r.asNode("ann", "Join", nil, wrapperspb.String(""))
	if got.GetCode() != actors.CodeInvalid || !strings.Contains(got.GetMessage(), "WebSocket") {
		t.Errorf("got %v, want advice to use a WebSocket", got.Reply)
	}
}

func TestErasuresAndPutsNeedTheirLevel(t *testing.T) {
	p := newProbe(t)
	p.setLevel(ring.FirstLevel)
	for _, got := range p.run(p.erasure(), p.script("").method(messages.MethodPut)) {
		p.want(got.GetMessage(), strings.Contains(got.GetMessage(), protocol.NeedFinalizedUpgrade), true)
	}
	got := p.run(p.erasure().to(""), p.script("").method(messages.MethodPut).to(""), p.deletion())
	p.want("other calls", got, "INVALID INVALID OK")
	p.wantSettled()
}

func TestMissingKindStillAnswersRepetitionsAndDeletions(t *testing.T) {
	p := newProbe(t)
	first := p.script("a").numbered(1, 1)
	p.run(first)
	delete(p.env.Cfg.Behaviors, "probe")
	p.failOver()
	p.want("replies", p.run(first, p.script("b"), p.deletion().to("other"), p.deletion()), "a NOT_FOUND NOT_FOUND OK")
	p.kinds.log = probeLog{p.log, true}
	invalid := probeCall{command("x", "Unknown", 0, 0)}
	p.want("with a successor", p.run(first, p.script("b"), invalid), "a NOT_MASTER NOT_FOUND")
	p.wantSettled()
}

func TestGivingUpEndsASendUnlessItHasRun(t *testing.T) {
	p := newProbe(t)
	p.run(p.script("a").sentBy("ann", 1, 0))
	for i, want := range []string{"OK OK", "REJECTED REJECTED"} {
		late := p.script("a").sentBy("ann", uint64(i+1), 0)
		givenUp := probeCall{proto.CloneOf(late.Call)}
		givenUp.GetCause().GetDelivery().GiveUp = "it failed"
		p.want("replies", p.run(givenUp, late), want)
	}
	p.want("runs", p.ran, "[a]")
	p.wantSettled()
}

func TestFullQueueRefusesOnlyNewRequestsOfItsClass(t *testing.T) {
	p := newProbe(t)
	p.env.Cfg.Limits.QueuedRequests = 2
	first := p.script("a").numbered(1, 1)
	third := p.script("c").numbered(2, 1)
	got := p.run(first, p.script("b"), third, p.inspection(), first, p.script("s").sentBy("ann", 1, 0))
	p.want("replies", got, "a ab OVERLOADED OVERLOADED a abs")
	p.want("message", got[2].GetMessage(), "partition 2 has too many pending requests (2, --queued-requests-max); retry later")
	p.want("retry", p.run(third), "absc")
	p.wantSettled()
}

func TestLongQueueOfOneActorLeavesRoomForOthers(t *testing.T) {
	const limit, queued = batchTurnsMax + 2, batchTurnsMax + 1
	p := newProbe(t)
	p.env.Cfg.Limits.QueuedRequests = limit
	p.submit(slices.Repeat([]probeCall{p.script("")}, limit)...)
	p.want("the same actor", p.submit(p.script("")), "OVERLOADED")
	got := p.submit(slices.Repeat([]probeCall{p.script("").to("other")}, queued+1)...)
	p.want("another actor", got[queued-1:], "- OVERLOADED")
}

func TestUndeliveredSendsStopCommandsAtTheirLimit(t *testing.T) {
	p := newProbe(t)
	p.env.Cfg.Limits.SendsWaiting = 2
	for _, want := range []string{"a", "aa", "OVERLOADED"} {
		p.want("command", p.run(p.script("a send")), want)
	}
	p.deliverAll()
	p.want("after the deliveries", p.run(p.script("b")), "aab")
}

func TestOutcomeOfAWaitingRequestDoesNotDelayATransfer(t *testing.T) {
	p := newProbe(t)
	asking := p.script("ask").numbered(1, 1)
	p.submit(asking, probeCall{outcomeOf(asking.Call)})
	p.want("while it runs", p.Pending(), 2)
	p.passes()
	p.want("while it waits", p.Pending(), 0)
}

func TestOpenWatchDoesNotDelayATransfer(t *testing.T) {
	p := newProbe(t)
	watch := &messages.Question_Watch{Watch: &messages.WatchEvents{Kind: "probe", WaitMs: 1000}}
	p.want("reply", p.run(probeCall{&messages.Call{Question: &messages.Question{Question: watch}}}), "-")
	p.wantSettled()
}

func TestRequestForAnotherGroupIsRedirected(t *testing.T) {
	p := newProbe(t)
	p.state.KeepOnly(1)
	p.want("reply", p.run(p.script("a")), "NOT_MASTER")
}

func TestRestoringMasterSaysWhyItDoesNotServe(t *testing.T) {
	p := newProbe(t)
	p.table.Restoring = 1
	p.want("message", p.run(p.script("a"))[0].GetMessage(), apply.WhileRestoring(p.table))
}

func TestFullDiskStillAllowsReadsAndDeletions(t *testing.T) {
	p := newProbe(t)
	p.run(p.script("a"))
	p.runner.log = fullLog{p.log}
	got := p.run(p.script("b"), p.query(), p.deletion())
	p.want("replies", got, "OVERLOADED a OK")
	p.want("the disk is named", got[0].GetDiskFull(), true)
	p.want("a subscription", p.runner.refuseForSpace(actors.ActorID{Kind: actors.SubscriptionKind}, p.turnOf(guard.Command)), "<nil>")
}

func TestMessageGoesToTheCurrentCommandOfItsSubscription(t *testing.T) {
	r := newRooms(t, shared.Limits{})
	r.do("reader", "subscribe")
	r.call(&messages.Call{Kind: "room", Key: "ann", Method: "Do", Payload: encode(wrapperspb.String("publish hello"))})
	for range r.whileInNetwork() {
		if c := r.inNetwork[0].Call; c.GetKey() == "reader" && c.GetMethod() == "Do" {
			c.Method = "Removed"
		}
		r.deliverNext()
	}
	if r.done["hello"] != 1 {
		t.Errorf("these ran: %v; want the message once", r.done)
	}
}

func TestMasterRedirectsRequestsOfOtherPartitionsWhileItServes(t *testing.T) {
	p := newProbe(t)
	got := &pending{}
	req := &call.Request{Partition: probePartition + 1, Call: p.query().Call, Done: func(r *messages.Reply) { got.Reply = r }}
	p.want("serves", p.serves(req), false)
	p.want("reply", probeReplies{got}, "NOT_MASTER")
}
