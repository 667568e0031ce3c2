package replica

import (
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/examples/counter/counterpb"
	"github.com/ringmaster/ringmaster/messages"
)

// Until the upgrade is finalized, a turn that asks for a reply fails. Older programs would lose it.
func TestReplyBeforeUpgradeIsFinalized(t *testing.T) {
	ask := actors.NewCommand[*counterpb.AddRequest, *counterpb.Count]("asker", "Ask")
	told := actors.NewCommand[*counterpb.Count, *counterpb.Count]("asker", "Told")
	add := actors.NewCommand[*counterpb.AddRequest, *counterpb.Count]("counter", "Add")
	asker := actors.Define("asker",
		actors.On(ask, func(tx *actors.Tx[*counterpb.Counter], m *counterpb.AddRequest) (*counterpb.Count, error) {
			tx.State.Value++
			add.Send(tx, "x", m, actors.ReplyTo(told))
			return &counterpb.Count{Value: tx.State.GetValue()}, nil
		}),
		actors.On(told, func(*actors.Tx[*counterpb.Counter], *counterpb.Count) (*counterpb.Count, error) { return nil, nil }),
	)
	g := newGroup(t, 3, 3, Limits{})
	g.until("a master", func() bool { return g.master() != nil })
	for _, id := range g.order {
		g.nodes[id].host.node.Cfg.Behaviors["asker"] = asker
	}
	call := command(t, "a", "Ask", 1, 1)
	call.Kind = "asker"
	if got := askMaster(g, call); got.GetCode() != actors.CodeFailed || !strings.Contains(got.GetMessage(), "ringmaster upgrade finalize") {
		t.Errorf("before: got %v", got)
	}
	g.table.Level = ring.Level2
	g.change(func(*messages.Assignment) {})
	got := askMaster(g, call)
	count := &counterpb.Count{}
	if err := proto.Unmarshal(got.GetPayload(), count); err != nil || got.GetCode() != actors.CodeOK || count.GetValue() != 1 {
		t.Errorf("after: got %v, %v", got, err)
	}
}
