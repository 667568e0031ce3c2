package record

import (
	"cmp"
	"context"
	"strconv"
	"strings"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/internal/protocol"
)

// Observed returns copies of the behaviors that record their executions and the attempts of their tasks.
func (w *Writer) Observed(behaviors []*actors.Behavior) []*actors.Behavior {
	var copies []*actors.Behavior
	for _, b := range behaviors {
		observed := b.Observed(w.executed)
		for _, task := range b.Works() {
			copied, _ := observed.Work(task.Name)
			copied.Replace(func(ctx context.Context, payload []byte) ([]byte, error) {
				w.Write(&Attempt{Task: actors.RunningTask(ctx), Payload: payload})
				result, err := task.Run(ctx, payload)
				end := &Attempt{Task: actors.RunningTask(ctx), Ended: true, Payload: result}
				if err != nil {
					end.Error = cmp.Or(err.Error(), "an error")
				}
				w.Write(end)
				return result, err
			})
		}
		copies = append(copies, observed)
	}
	return copies
}

func (w *Writer) executed(x *actors.Execution) {
	e := &Execution{Actor: x.Actor, Method: x.Input.Method.Name, Input: x.Input, Failure: FailureOf(x), Missing: protocol.Unanswered(x.Err)}
	switch {
	case e.Missing != nil, e.Failure != nil:
	case RunsAgain(x):
		return
	case !x.Input.Method.Query || x.Input.From.Kind != "":
		e.Before = x.Before
		e.After = x.Effects.State
		e.Reply = x.Effects.Reply
		e.Rejection = x.Effects.Rejection
	}
	w.Write(e)
}

// Applied returns the function that records the entries which a node applies.
func (w *Writer) Applied(name string) func(partition, index, term uint64, data []byte) {
	node, _ := strconv.Atoi(strings.TrimPrefix(name, "n")) // only for messages; a chaos run names its nodes n1, n2, ...
	return func(partition, index, term uint64, data []byte) {
		w.Write(&Entry{Node: node, Partition: partition, Index: index, Term: term, Data: data})
	}
}
