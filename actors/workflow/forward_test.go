package workflow_test

import (
	"testing"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/workflow"
	"github.com/ringmaster/ringmaster/internal/protocol"
)

func TestCallGetsAForwardedReplyOrRejection(t *testing.T) {
	pass := actors.NewCommand[Text, Text]("clerk", "Pass")
	clerk := actors.Define("clerk", actors.On(pass, func(tx *actors.Tx[Text], m Text) (Text, error) {
		return record.Forward(tx, "book", m)
	}))
	run := func(r *workflow.Run, _ Text) (Text, error) { return workflow.Call(r, "a", pass, "ann", say("a")).Get() }

	f := newFixture(t, run)
	f.Deploy(clerk)
	f.start()
	f.wantEnd("a!", "a")

	f = newFixture(t, run)
	f.Deploy(clerk)
	f.failures["a"] = 1
	f.start()
	f.wantEnd("failed a refused")
}

// The command has taken effect, but the step has no result, so it counts as failed and has no compensation.
func TestLostReplyFailsTheStep(t *testing.T) {
	take := turnsOf(t, func(r *workflow.Run, _ Text) (Text, error) { return call(r, "a", undoCall("a")).Get() })
	effects, _ := take("Start", actors.Input{})
	send := effects.Sends[0]
	effects, info := take(send.GetReplyTo(), actors.Input{CorrelationID: send.GetCorrelationId(), Failure: protocol.LostReply()})
	if got := outcome(flow.Result(info)); got != "failed a reply_lost" || effects.Rejection != nil || len(effects.Sends) > 0 {
		t.Errorf("the run has ended with %q, the rejection %v and the sends %v", got, effects.Rejection, effects.Sends)
	}
}
