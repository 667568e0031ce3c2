package replica

import (
	"strings"
	"testing"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/messages"
)

// fullOrders has as many waiting charges of the actor "a" as fit into the memory, behind one that runs.
func fullOrders(t *testing.T) (o *orders, waiting int) {
	const limit = 720
	o = newOrders(t, newGroup(t, 3, 3, Limits{WaitingTaskBytes: limit}), ring.Level3, actors.TaskPolicy{Concurrency: 1})
	o.do(orderCall("a", "Charge"))
	o.attempt(1)
	o.do(orderCall("a", "Charge"))
	o.do(orderCall("a", "Stream"))
	for waiting = 2; o.once(orderCall("a", "Charge")) == messages.Code_CODE_OK; waiting++ {
		if bytes := o.master().env.WaitingTasks.Load(); bytes == 0 || bytes > limit {
			t.Fatalf("%d waiting tasks take %d bytes", waiting+1, bytes)
		}
	}
	return o, waiting
}

// once makes one attempt of a call.
func (o *orders) once(c *messages.Call) messages.Code {
	reply := o.try(c)
	o.until("the reply", func() bool { return reply() != nil })
	return reply().GetCode()
}

func TestWaitingTasksStayWithinTheirMemory(t *testing.T) {
	o, waiting := fullOrders(t)
	old := o.master()
	o.transfer("")
	o.attempt(2) // its node has a free slot
	o.do(orderCall("a", "Charge"))
	if got := o.once(orderCall("a", "Charge")); got != messages.Code_CODE_OVERLOADED || old.env.WaitingTasks.Load() != 0 {
		t.Fatalf("the next master answers %v, and the old one counts %d bytes", got, old.env.WaitingTasks.Load())
	}
	for _, method := range []string{"Mail", "Cancel"} {
		if got := o.once(orderCall("a", method)); got != messages.Code_CODE_OK {
			t.Fatalf("%s: %v", method, got)
		}
	}
	for n := range waiting + 2 {
		o.attempt(n + 1).finish("done")
	}
	o.expect("a", strings.TrimSpace(strings.Repeat("done@1 ", waiting+2)), waiting+2)
	if bytes := o.master().env.WaitingTasks.Load(); bytes != 0 {
		t.Errorf("%d bytes still count", bytes)
	}
}

func TestTurnsDontSeeTheEffectsOfARefusedTurn(t *testing.T) {
	o, _ := fullOrders(t)
	var replies []func() *messages.Reply
	for _, method := range []string{"Cancel", "NoteAndCharge", "NoteAndCharge"} {
		replies = append(replies, o.try(orderCall("b", method)))
	}
	replies = append(replies, o.try(orderCall("b", "NoteOnly")))
	o.until("the replies", func() bool { return replies[3]() != nil && replies[1]() != nil && replies[2]() != nil })
	for i, want := range []messages.Code{
		messages.Code_CODE_OK, messages.Code_CODE_OVERLOADED, messages.Code_CODE_OVERLOADED, messages.Code_CODE_OK,
	} {
		if got := replies[i](); got.GetCode() != want {
			t.Errorf("call %d: %v, want %v", i, got, want)
		}
	}
	if got := o.notes("b"); got != "only" {
		t.Errorf("the actor has the notes %q", got)
	}
}

func TestResultStartsTheNextTaskDespiteFullMemory(t *testing.T) {
	o, _ := fullOrders(t)
	o.do(orderCall("b", "MailThenCharge"))
	o.master().env.Cfg.Limits.WaitingTaskBytes = 1
	o.attempt(2).finish("mailed")
	o.await("the result", func() bool { return o.notes("b") == "charged" })
}
