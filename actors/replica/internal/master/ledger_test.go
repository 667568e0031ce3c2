package master

import (
	"fmt"
	"testing"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// deposedLog knows of a master on another node.
type deposedLog struct{ Log }

func (deposedLog) MasterNode() string { return "B" }

func TestRepliesNameTheMasterToCallNext(t *testing.T) {
	p := newProbe(t)
	for _, tc := range []struct {
		code        messages.Code
		named, want string
	}{
		{actors.CodeOK, "", "A"},
		{actors.CodeFailed, "B", "B"},
		{messages.Code_CODE_NOT_MASTER, "", ""},
		{messages.Code_CODE_OUTCOME_UNKNOWN, "", ""},
	} {
		var got *messages.Reply
		req := &call.Request{Partition: probePartition, Call: p.query().Call, Done: func(r *messages.Reply) { got = r }}
		p.ledger.started(req)
		p.ledger.answer(req, &messages.Reply{Code: tc.code, MasterNode: tc.named})
		wantProtoText(t, got, "code:%v master_node:%q partition:2 term:%d", tc.code, tc.want, p.env.Term)
	}
	p.want("successor of a master that knows none", p.ledger.notMaster().GetMasterNode(), "")
}

func TestRequestsOfClientsAreCountedApart(t *testing.T) {
	p := newProbe(t)
	reader := p.query().to("read")
	reader.Cause = lockOf("read", 1).GetCause()
	p.submit(p.script("a"), reader, p.script("b").sentBy("ann", 1, 0))
	first, second := &p.ledger.parts[0], &p.ledger.parts[1]
	p.want("called and caused", []int{first.called, first.caused, second.called, second.caused}, "[0 0 2 1]")
	p.passes()
	p.want("after the replies", []int{second.called, second.caused}, "[0 0]")
}

func TestMemoryOfARequestIsReturnedOnce(t *testing.T) {
	for _, ends := range []bool{false, true} {
		p := newProbe(t)
		totals := func() []int { return []int{p.env.LargeRequests.Load(), p.env.Asks.Load()} }
		req := &call.Request{Call: commandOfBytes(largeRequest)}
		p.ledger.started(req)
		p.ledger.setAskBytes(req, 2*smallAsks-1)
		p.ledger.setAskBytes(req, smallAsks)
		p.want("while it is pending", totals(), []int{largeRequest + smallAsks, smallAsks})
		p.want("too little freed memory wakes the master", p.env.Woken, false)
		if ends {
			p.ledger.end()
			p.ledger.end() // a second call returns nothing more
			p.want("after the term", totals(), "[0 0]")
		}
		p.ledger.finished(req)
		p.want("after the request", totals(), "[0 0]")
		p.want("enough freed memory wakes the master", p.env.Woken, !ends)
	}
}

func TestAbandonedTurnThatIsInTheLogMayStillRun(t *testing.T) {
	for code, want := range map[messages.Code]string{messages.Code_CODE_NOT_MASTER: "OUTCOME_UNKNOWN", actors.CodeFailed: "FAILED"} {
		p := newProbe(t)
		c := p.script("atomic").withKey(1)
		got := p.run(c, c)
		abandoned := p.activation().prepared.turn
		p.ledger.abandon(abandoned, &messages.Reply{Code: code})
		p.want("replies", got, want+" "+want)
		p.want("repetitions and session", fmt.Sprint(abandoned.again, abandoned.session), "[] <nil>")
	}
}

func TestOnlyADeletionErases(t *testing.T) {
	p := newProbe(t)
	for c, want := range map[probeCall]bool{p.erasure(): true, p.deletion(): false, p.script("").method(protocol.EraseMethod): false} {
		p.want(c.String(), p.ledger.newTurn(&call.Request{Call: c.Call}).Erase, want)
	}
}

func TestReplyEndsTheSpanOfItsRequest(t *testing.T) {
	p := newProbe(t)
	p.env.Cfg.Tracer = &probeTracer{}
	req := &call.Request{Call: &messages.Call{Trace: &messages.TraceContext{Sampled: true}}, Done: func(*messages.Reply) {}}
	p.ledger.started(req)
	p.want("a span is open", req.Span != nil, true)
	p.ledger.redirect(req)
	p.want("span", req.Span, nil)
}
