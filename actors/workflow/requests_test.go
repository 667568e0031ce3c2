package workflow_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/actors/workflow"
	"github.com/ringmaster/ringmaster/messages/runpb"
)

// stepTypes start one step with a request, and wait for it.
var stepTypes = map[string]func(r *workflow.Run, name, request string){
	"task": func(r *workflow.Run, name, request string) { workflow.Task(r, name, job, say(request)).Get() },
	"call": func(r *workflow.Run, name, request string) { workflow.Call(r, name, record, "k", say(request)).Get() },
}

func TestLoopInAnotherOrderParksTheRun(t *testing.T) {
	for _, step := range stepTypes {
		for _, sleeps := range []int{0, 40} { // a long journal has a coroutine
			pay := func(people string) function {
				return steps(func(r *workflow.Run) {
					for i := range sleeps {
						r.Sleep(fmt.Sprint("sleep ", i), 0)
					}
					for i, person := range strings.Fields(people) {
						if i == 2 {
							ping.Receive(r, "go", 0)
						}
						step(r, fmt.Sprint("pay ", i), person)
					}
				})
			}
			orders := map[string]string{"a b c d": "pay 2", "c d b a": "pay 1", "c b a": "pay 1", "e d c b a": "pay 1"}
			for people, parkedAt := range orders {
				f := started(t, pay("d c b a"))
				for range 2 {
					f.Settle()
					f.RunTasks()
				}
				f.Settle()
				f.deploy(pay(people))
				f.signal(ping, "")
				f.Settle()
				f.wantParked("mismatch", parkedAt, "a request has moved")
				f.deploy(pay("D C B A")) // other requests in the same order
				if _, err := flow.Wait(t.Context(), f, top.Key); err != nil {
					t.Fatal(err)
				}
				f.wantEffects("d", "c", "B", "A")
			}
		}
	}
}

func TestStepsOutsideALoopMayChangeTheirRequests(t *testing.T) {
	notify := func(first string) function {
		return steps(func(r *workflow.Run) {
			stepTypes["call"](r, "begin", first)
			ping.Receive(r, "go", 0)
			stepTypes["call"](r, "end", "note")
		})
	}
	f := started(t, notify("note"))
	f.Settle()
	f.deploy(notify("longer note"))
	f.signal(ping, "")
	f.Settle()
	f.wantStatus(workflow.StatusCompleted)
}

func TestForkDoesNotChangeItsSubject(t *testing.T) {
	uses := map[string]func(r *workflow.Run, name, id string){
		"task": stepTypes["task"], "call": stepTypes["call"],
		"key": func(r *workflow.Run, name, id string) { workflow.Call(r, name, record, id, say("x")).Get() },
		"map": func(r *workflow.Run, name, id string) { workflow.Map(r, name, job, texts(id)) },
	}
	for _, first := range []string{"task", "call", "key"} {
		for second, capture := range uses {
			order := func(id func(*workflow.Run) string) function {
				return steps(func(r *workflow.Run) {
					uses[first](r, "authorize", id(r))
					capture(r, "capture", id(r))
				})
			}
			f := started(t, order((*workflow.Run).ID))
			flow.Wait(t.Context(), f, top.Key)
			want := f.effects[1]
			f.effects = nil
			f.must(f.fork("capture"))
			f.Settle()
			f.Advance(time.Second)
			parked := f.must(flow.Status(t.Context(), f, forkID)).GetParked()
			if parked.GetStep() != "capture" || !strings.Contains(parked.GetReason(), "r.OriginID()") {
				t.Fatalf("%s, %s: the fork is parked with %v", first, second, parked)
			}
			f.deploy(order((*workflow.Run).OriginID))
			flow.Wait(t.Context(), f, forkID)
			f.wantEffects(want)
		}
	}
}

func TestForkMayUseItsNewID(t *testing.T) {
	for name, c := range map[string]struct {
		copied func(*workflow.Run) string
		accept bool
	}{
		"accepted":          {(*workflow.Run).ID, true},
		"only in new steps": {(*workflow.Run).OriginID, false},
	} {
		t.Run(name, func(t *testing.T) {
			f := started(t, func(r *workflow.Run, _ Text) (Text, error) {
				stepTypes["task"](r, "ask", c.copied(r))
				return workflow.Task(r, "remind", job, say(r.ID())).Get()
			})
			f.wantEnd("top!", "top", "top")
			f.forkWith(&runpb.ForkRequest{Step: "remind", AcceptNewId: c.accept})
			f.wantForkEnd(forkID+"!", forkID)
		})
	}
}
