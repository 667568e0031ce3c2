package workflow_test

import (
	"testing"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/workflow"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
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

// The command has taken effect, although the function gets no result. So has a compensation whose reply is lost.
func TestCallWithALostReplyIsCompensatedOnce(t *testing.T) {
	take := turnsOf(t, func(r *workflow.Run, _ Text) (Text, error) { return call(r, "a", undoCall("a")).Get() })
	effects, info := take("Start", actors.Input{})
	for _, step := range []string{"the call", "its compensation"} {
		if len(effects.Sends) != 1 {
			t.Fatalf("got the sends %v, want %s", effects.Sends, step)
		}
		send := effects.Sends[0]
		effects, info = take(send.GetReplyTo(), actors.Input{CorrelationID: send.GetCorrelationId(), Failure: protocol.LostReply()})
	}
	if got := outcome(flow.Result(info)); got != "failed a reply_lost" || effects.Rejection != nil || len(effects.Sends) > 0 {
		t.Errorf("the run has ended with %q, the rejection %v and the sends %v", got, effects.Rejection, effects.Sends)
	}
}

func TestRejectionWithTheCodeOfALostReplyIsNotCompensated(t *testing.T) {
	take := turnsOf(t, func(r *workflow.Run, _ Text) (Text, error) { return call(r, "a", undoCall("a")).Get() })
	effects, _ := take("Start", actors.Input{})
	send := effects.Sends[0]
	rejection := &messages.Rejection{Code: protocol.LostReply().GetCode()}
	effects, info := take(send.GetIfRejected().GetMethod(), actors.Input{CorrelationID: send.GetCorrelationId(), Failure: rejection})
	if got := outcome(flow.Result(info)); got != "failed a reply_lost" || len(effects.Sends) > 0 {
		t.Errorf("the run has ended with %q and the sends %v", got, effects.Sends)
	}
}
