package replica

import (
	"testing"

	"github.com/asynkron/protoactor-go/actor"
	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/examples/counter/counterpb"
	"github.com/ringmaster/ringmaster/messages"
)

// TestCallersDoNotKeepSendsOut has more callers at a partition than it takes. What
// actors send to it must come in all the same, up to a bound of its own: it is what
// the cluster owes already.
func TestCallersDoNotKeepSendsOut(t *testing.T) {
	const most = 3
	g := newGroup(t, 3, 3, Limits{QueuedRequests: most})
	g.add("k")
	// Nothing is committed, so nobody is answered.
	g.lost = func(_, _ string, message any) bool {
		_, body, _ := actor.UnwrapEnvelope(message)
		batch, ok := body.(*messages.RaftBatch)
		return ok && hasEntries(t, batch.GetFrames())
	}
	payload, err := proto.Marshal(&counterpb.AddRequest{Delta: 1})
	if err != nil {
		t.Fatal(err)
	}
	ask := func(client []byte, number uint64, cause *messages.Cause) func() *messages.Reply {
		return g.try(&messages.Call{
			Kind: "counter", Key: "k", Method: "Add", Payload: payload, Cause: cause,
			Request: &messages.RequestID{Client: client, Sequence: number, LowWater: 1},
		})
	}
	var calls, sends []func() *messages.Reply
	for i := range uint64(most + 2) {
		calls = append(calls, ask([]byte("0123456789abcdeX"), i+1, nil))
	}
	for i := range uint64(most + 2) {
		d := &messages.Delivery{Source: 9, Sequence: i + 1, LowWater: 1, FromKind: "counter", FromKey: "far"}
		sends = append(sends, ask(rows.SendSession(9), i+1, &messages.Cause{Cause: &messages.Cause_Delivery{Delivery: d}}))
	}
	for g.pass() {
	}
	wait := func(list []func() *messages.Reply) (taken int) {
		for i, reply := range list {
			if reply() == nil {
				taken++
			} else if code := reply().GetCode(); code != messages.Code_CODE_OVERLOADED {
				t.Errorf("request %d is answered %v, and nothing was committed", i, code)
			}
		}
		return taken
	}
	c := wait(calls)
	if s := wait(sends); c != most || s != most {
		t.Errorf("%d calls and %d sends were taken, want %d of each", c, s, most)
	}
	g.lost = nil
	for n := 0; n < 200 && (calls[0]() == nil || sends[0]() == nil); n++ {
		for g.pass() {
		}
		g.ticks(1)
	}
	for i := range most {
		c := calls[i]().GetCode()
		if s := sends[i]().GetCode(); c != messages.Code_CODE_OK || s != messages.Code_CODE_OK {
			t.Errorf("call and send %d are answered %v and %v", i, c, s)
		}
	}
}
