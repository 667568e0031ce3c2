package actorstest_test

import (
	"context"
	"time"

	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/workflow"
)

// Release 0.4.0 also compiles this file, and writes testdata/0.4.0/maps.txt with it. So its steps must not change.

var (
	payroll    = workflow.New[Text, Text]("payroll")
	payrollPay = actors.NewTask[Text, Text]("payroll", "Pay")
)

// payrolls is a program whose runs pay two people at a time.
type payrolls struct {
	// people has a letter for each item, and paid one for each task that has run.
	people, paid string
}

func (p *payrolls) behavior() *actors.Behavior {
	return workflow.Define(payroll, p.run, actors.Do(payrollPay, func(_ context.Context, m Text) (Text, error) {
		p.paid += m.GetValue()
		return m, nil
	}))
}

func (p *payrolls) run(r *workflow.Run, _ Text) (Text, error) {
	var items []Text
	for _, person := range p.people {
		items = append(items, wrapperspb.String(string(person)))
	}
	undo := workflow.UndoTask(payrollPay, wrapperspb.String("-"))
	results, err := workflow.Map(r, "pay", payrollPay, items, workflow.Concurrency(2), undo)
	r.Sleep("nap", time.Hour)
	all := ""
	for _, result := range results {
		all += result.GetValue()
	}
	return wrapperspb.String(all), err
}
