package replica

import (
	"strings"
	"testing"

	"github.com/asynkron/protoactor-go/actor"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/emptypb"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/messages"
)

// linkBytes is what a link between nodes carries as one message.
const linkBytes = 16 << 20

// A turn that no link could carry fails and says why; the largest one that is allowed
// reaches the slaves, in company and as rows of a snapshot.
func TestTurnsAreNotLargerThanALinkCarries(t *testing.T) {
	grow := actors.NewCommand[*wrapperspb.UInt64Value, *emptypb.Empty]("blob", "Grow")
	blob := actors.Define("blob", actors.MaxState(64<<20), actors.On(grow,
		func(tx *actors.Tx[*wrapperspb.BytesValue], m *wrapperspb.UInt64Value) (*emptypb.Empty, error) {
			tx.State.Value = make([]byte, m.GetValue())
			return &emptypb.Empty{}, nil
		}))
	g := newGroup(t, 4, 3, Limits{LogBytes: 1, LogBytesMax: 1, FlushTicks: 2, BusyFlushTicks: 2})
	for _, n := range g.nodes {
		n.host.node.Cfg.Behaviors["blob"] = blob
	}
	g.lost = func(_, _ string, m any) bool {
		_, m, _ = actor.UnwrapEnvelope(m)
		p, ok := m.(proto.Message)
		return ok && proto.Size(p) > linkBytes-1024
	}
	g.until("a master", func() bool { return g.master() != nil })
	call := func(key string, size uint64) *messages.Call {
		payload, err := proto.Marshal(&wrapperspb.UInt64Value{Value: size})
		if err != nil {
			t.Fatal(err)
		}
		return &messages.Call{Kind: "blob", Key: key, Method: "Grow", Payload: payload}
	}
	var company []func() *messages.Reply
	for _, key := range []string{"a", "b", "c", "d"} {
		company = append(company, request(g.master(), call(key, 120<<10)))
	}
	largest := request(g.master(), call("largest", actors.TurnBytesMax-16))
	g.until("the answers", func() bool { return largest() != nil && company[3]() != nil })
	if got := largest(); got.GetCode() != messages.Code_CODE_OK {
		t.Fatalf("a turn of %d bytes: %v", actors.TurnBytesMax, got)
	}
	for _, size := range []uint64{actors.TurnBytesMax + 1, 17_000_000, 60 << 20} {
		got := askMaster(g, call("larger", size))
		if got.GetCode() != messages.Code_CODE_FAILED || !strings.Contains(got.GetMessage(), "Grow of blob/larger: the turn has") {
			t.Errorf("a turn of %d bytes: %v", size, got)
		}
	}
	if got := askMaster(g, call("small", 10)); got.GetCode() != messages.Code_CODE_OK {
		t.Errorf("another actor of the partition: %v", got)
	}
	read := askMaster(g, &messages.Call{Kind: "blob", Key: "largest", Question: &messages.Question{
		Question: &messages.Question_Read{Read: &messages.ReadActor{Kind: "blob", Key: "largest"}},
	}})
	if len(read.GetPayload()) < actors.TurnBytesMax-16 {
		t.Errorf("a read of the largest state has %d bytes: %s", len(read.GetPayload()), read.GetMessage())
	}
	g.move("A", "B", "D")
	g.arrived()
	row, err := g.nodes["D"].host.replicas[groupPartition].state.Partitions()[0].Actor(actors.ActorID{Kind: "blob", Key: "largest"})
	if err != nil || len(row.GetState()) < actors.TurnBytesMax-16 {
		t.Errorf("the new copy has %d bytes of the largest state (%v)", len(row.GetState()), err)
	}
}
