package bad

import (
	"time"

	"github.com/ringmaster/ringmaster/actors/workflow"
	"github.com/ringmaster/ringmaster/cmd/ringvet/analyzer/testdata/workflows/steps"
)

func rescue() { _ = recover() }

func defers(r *workflow.Run) {
	defer steps.Send(r, "release")             // want `a defer in a workflow: it runs at every wait, .*r.Compensate .*#defer-and-recover\)`
	defer func() { _ = recover() }()           // want `a deferred recover in a workflow: it also catches the panic`
	defer rescue()                             // want `a deferred recover in a workflow`
	steps.Safely(func() { r.Sleep("nap", 1) }) // want `a defer of steps.Safely \(steps.go:\d+\) around steps in a workflow`
}

func defersInAWait(f *workflow.Future[steps.Text]) {
	defer println() // want `a defer in a workflow`
	_, _ = f.Get()
}

const charge = "charge"

func twice(r *workflow.Run, gift bool) error {
	if _, err := workflow.Task(r, charge, steps.Mail, nil).Get(); err != nil {
		return err
	}
	workflow.Call(r, "charge", steps.Reserve, "x", nil) // want `a second step named "charge" \(the first is at flow.go:\d+\) in a workflow: .*give each step its own name .*#step-names\)`
	r.Sleep("wait", 1)
	if gift {
		steps.Decide.Receive(r, "wait", 1) // want `a second step named "wait"`
		r.Commit("wrapped")
	}
	r.SleepUntil("wrapped", r.Now()) // want `a second step named "wrapped"`
	workflow.Task(r, "notify", steps.Mail, nil)
	return steps.Notify(r) // want `a second step named "notify"`
}

func loops(r *workflow.Run, items []string) {
	nap := func() { r.Sleep("nap", 1) }
	for _, item := range items {
		workflow.Task(r, "ship", steps.Mail, nil) // want `the constant step name "ship" in a loop in a workflow: .*fmt.Sprintf.*#step-names\)`
		if item == "gift" {
			workflow.Child(r, "wrap", steps.Order, item, nil) // want `the constant step name "wrap" in a loop`
		}
		_ = steps.Notify(r) // want `the constant step name "address" in a loop`
		nap()               // want `the constant step name "nap" in a loop`
	}
	for done := false; !done; {
		if _, ok := steps.Decide.Receive(r, "poll", 1); ok { // want `the constant step name "poll" in a loop`
			done = true
		}
	}
}

func forever(r *workflow.Run, in steps.Text) (steps.Text, error) {
	for { // want `an endless loop with steps in a workflow: .*Continue.*#endless-loops\)`
		name := r.Now().String()
		if _, err := workflow.Task(r, name, steps.Mail, in).Get(); err != nil {
			return nil, err
		}
		switch in.GetValue() {
		case "":
			break
		}
		r.Sleep("after "+name, time.Hour)
	}
}

func ignores(r *workflow.Run, in steps.Text) {
	steps.Decide.Next(r, "decision")                 // want `an ignored future of steps.Decide.Next in a workflow: .*Signal.Receive.*#ignored-futures\)`
	workflow.Query(r, "price", steps.Price, "x", in) // want `an ignored future of workflow.Query in a workflow`
	_, _ = steps.Order.Continue(r, in)               // want `an ignored result of steps.Order.Continue in a workflow: .*#continue\)`
	steps.Order.Continue(r, in)                      // want `an ignored result of steps.Order.Continue`
}
