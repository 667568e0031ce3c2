package cluster

import (
	"bytes"
	"testing"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/client/wire"
	pb "github.com/ringmaster/ringmaster/examples/counter/counterpb"
	"github.com/ringmaster/ringmaster/messages"
)

func TestIdempotencyKeyInBothSpellings(t *testing.T) {
	inVirtualTime(t, testIdempotencyKeyInBothSpellings)
}

func testIdempotencyKeyInBothSpellings(t *testing.T) {
	l, remote := startFeed(t, 3)
	ctx := within(t, patience)
	five := &pb.AddRequest{Delta: 5}
	for actor, keys := range map[string][2]string{"a": {`k`, `"k"`}, "b": {`"k"`, `k`}} {
		// An earlier release sends no alias.
		first := wire.KeyRequestID("feed", actor, keys[0])
		replies := make(chan *messages.Reply, 1)
		remote.Go(&messages.Call{Kind: "feed", Key: actor, Method: "Say", Payload: []byte{8, 5}, Request: first, IdempotencyKey: true},
			func(r *messages.Reply) { replies <- r })
		if err := actors.FromReply(<-replies); err != nil {
			t.Fatal(err)
		}
		for _, node := range []string{"n1", "n2"} { // one of them forwards
			for _, key := range keys {
				var receipt actors.Receipt
				got, err := say.Call(ctx, l.Node(node).Client(), actor, five, actors.Idempotent(key), actors.WithReceipt(&receipt))
				if err != nil || got.GetValue() != 5 || !bytes.Equal(receipt.Client, first.GetClient()) {
					t.Errorf("%s after %s at %s: %v, %v, %+v", key, keys[0], node, got, err, receipt)
				}
			}
		}
		request := actors.Request{
			Kind: "feed", Key: actor, Method: "Say",
			Client: wire.KeyRequestID("feed", actor, keys[1]).GetClient(), KeyAlias: wire.KeyAlias("feed", actor, keys[1]),
		}
		if got, err := say.Outcome(ctx, remote, &request); err != nil || got.GetValue() != 5 {
			t.Errorf("outcome of %s after %s: %v, %v", keys[1], keys[0], got, err)
		}
		request.Method = "Other"
		if _, err := remote.Outcome(ctx, request); actors.CodeOf(err) != actors.CodeConflict {
			t.Errorf("outcome of another method: %v", err)
		}
	}
	if _, err := remote.Outcome(ctx,
		actors.Request{Kind: "feed", Key: "c", Client: wire.KeyRequestID("feed", "c", "k").GetClient()}); err != nil {
		t.Fatal(err)
	}
	_, err := say.Call(ctx, remote, "c", five, actors.Idempotent(`"k"`))
	if actors.CodeOf(err) != actors.CodeFenced {
		t.Errorf("the other spelling of a fenced key: %v", err)
	}
}
