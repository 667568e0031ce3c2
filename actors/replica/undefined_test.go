package replica

import (
	"strings"
	"testing"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/examples/counter/counterpb"
	"github.com/ringmaster/ringmaster/messages"
)

// A turn that sends to a kind that no node has fails, and says so.
func TestSendToAnUndefinedKind(t *testing.T) {
	g := newGroup(t, 1, 1, Limits{})
	add := actors.NewCommand[*counterpb.AddRequest, *counterpb.Count]("counter", "Add")
	reserve := actors.NewCommand[*counterpb.AddRequest, *counterpb.Count]("stock", "Reserve")
	g.nodes["A"].host.node.Cfg.Behaviors["counter"] = actors.Define("counter",
		actors.On(add, func(tx *actors.Tx[*counterpb.Counter], m *counterpb.AddRequest) (*counterpb.Count, error) {
			reserve.Send(tx, "x", m)
			return nil, nil
		}))
	g.until("a master", func() bool { return g.master() != nil })
	got := askMaster(g, command(t, "x", "Add", 1, 1))
	want := "no behavior of kind stock is defined"
	if got.GetCode() != messages.Code_CODE_FAILED || !strings.Contains(got.GetMessage(), want) {
		t.Errorf("got %v, want a failure with %q", got, want)
	}
}
