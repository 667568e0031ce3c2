package workflow

import (
	"fmt"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/messages/runpb"
)

// Send is [Workflow.Start] for behaviors, as an effect of the turn. It takes the options of
// [actors.Command.Send].
func (w Workflow[In, Out]) Send(tx actors.Turn, id string, in In, options ...actors.SendOption) {
	w.start().Send(tx, id, in, options...)
}

// SendAndNotify is [Workflow.Execute] for behaviors: it starts the run as an effect of the turn, and
// done, a command of the turn's own kind, gets the run's final status exactly once. Read the status with
// [Workflow.Result]. If the start is rejected, that status is [StatusFailed], with the rejection.
func (w Workflow[In, Out]) SendAndNotify(tx actors.Turn, id string, in In, done actors.Taker[*runpb.Info]) {
	command, ok := done.(interface {
		Kind() string
		Name() string
	})
	if !ok {
		panic(fmt.Sprintf("workflow: SendAndNotify(%s): no command takes the result", w))
	}
	actors.ForLibrary(tx).RequireOwnCommand(command.Kind(), command.Name())
	input, err := pack(in)
	if err != nil {
		panic(fmt.Sprintf("workflow: SendAndNotify(%s): the input does not encode: %v", w, err))
	}
	w.methods.launch().Send(tx, id, &runpb.Launch{Input: input.GetValue(), Notify: command.Name()})
}

// SendCancel is [Workflow.Cancel] for behaviors, as an effect of the turn.
func (w Workflow[In, Out]) SendCancel(tx actors.Turn, id, reason string) {
	w.methods.cancel().Send(tx, id, &runpb.CancelRequest{Reason: storedText(reason)})
}
