package actorstest_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/workflow"
)

// Release 0.3.0 also compiles this file, and writes the runs in testdata/0.3.0 with it. So its steps must not change.

var (
	errand       = workflow.New[Text, Text]("errand")
	errandAnswer = workflow.NewSignal[Text]("errand", "Answer")
	errandWork   = actors.NewTask[Text, Text]("errand", "Work")
	errandNote   = actors.NewCommand[Text, Text]("notebook", "Note")
)

// errands is a program whose runs do what their IDs say.
type errands struct {
	// broken makes the release that parks runs, and whose compensations fail.
	broken bool
	// effects has the requests of the tasks and calls that have succeeded.
	effects []string
}

func (p *errands) behaviors() []*actors.Behavior {
	perform := func(m Text) (Text, error) {
		if p.broken && strings.HasPrefix(m.GetValue(), "undo") {
			return nil, errors.New("out of order")
		}
		name := strings.TrimRight(m.GetValue(), " ")
		p.effects = append(p.effects, name)
		return wrapperspb.String(name + "!"), nil
	}
	return []*actors.Behavior{
		workflow.Define(errand, p.run, workflow.Accept(errandAnswer), workflow.Deadline(30*day),
			actors.Do(errandWork, func(_ context.Context, m Text) (Text, error) { return perform(m) })),
		actors.Define("notebook", actors.On(errandNote, func(_ *actors.Tx[Text], m Text) (Text, error) { return perform(m) })),
	}
}

func (p *errands) run(r *workflow.Run, in Text) (Text, error) {
	say := wrapperspb.String
	task := func(name string) *workflow.Future[Text] {
		return workflow.Task(r, name, errandWork, say(name), workflow.UndoTask(errandWork, say("undo "+name)))
	}
	if _, err := task("a").Get(); err != nil {
		return nil, err
	}
	switch r.ID() {
	case "call":
		return workflow.Call(r, "b", errandNote, "n", say("b")).Get()
	case "child":
		return workflow.Child(r, "b", errand, "signal", in).Get()
	case "sleep":
		r.Sleep("nap", day)
	case "signal":
		return errandAnswer.Next(r, "answer").Get()
	case "undecided race", "decided race":
		winner := workflow.First(r, "race", errandAnswer.Next(r, "answer"), r.Timer("limit", time.Hour))
		return task(fmt.Sprint("winner ", winner)).Get()
	case "lost race":
		workflow.First(r, "race", task("slow"), r.Timer("limit", time.Hour))
	case "long":
		for i := range 40 {
			r.Sleep(fmt.Sprint("nap ", i), time.Second)
		}
	case "mismatch":
		r.Sleep(fmt.Sprint("nap, broken: ", p.broken), time.Hour)
	case "panic", "overdue":
		if p.broken || r.ID() == "overdue" {
			panic("a bad release")
		}
	case "too large":
		return workflow.Task(r, "b", errandWork, say("b"+strings.Repeat(" ", 300<<10))).Get()
	case "failed":
		_, _ = task("b").Get()
		return nil, actors.Reject("no", "it went wrong")
	}
	return task("b").Get()
}
