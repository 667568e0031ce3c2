package replica

import (
	"fmt"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica/turns"
	"github.com/ringmaster/ringmaster/examples/counter/counterpb"
	"github.com/ringmaster/ringmaster/messages"
)

// Whatever a handler puts into an error or a panic, the answer and the node's report can be
// sent to other nodes.
func TestTextsOfFailuresCanBeSent(t *testing.T) {
	g := newGroup(t, 1, 1, Limits{})
	odd := strings.Repeat("x", 1<<20) + "\xff"
	explode := actors.NewCommand[*counterpb.AddRequest, *counterpb.Count]("counter", "Explode")
	fail := actors.NewCommand[*counterpb.AddRequest, *counterpb.Count]("counter", "Fail")
	g.nodes["A"].host.node.Cfg.Behaviors["counter"] = actors.Define("counter",
		actors.On(explode, func(*actors.Tx[*counterpb.Counter], *counterpb.AddRequest) (*counterpb.Count, error) {
			panic("\xff" + odd)
		}),
		actors.On(fail, func(*actors.Tx[*counterpb.Counter], *counterpb.AddRequest) (*counterpb.Count, error) {
			return nil, fmt.Errorf("bad: \xff%s", odd)
		}))
	g.until("a master", func() bool { return g.master() != nil })
	for i := range 2 * turns.ReportedMax {
		for j, method := range []string{"Explode", "Fail"} {
			got := askMaster(g, command(t, fmt.Sprint("x", i), method, 1, uint64(2*i+j+1)))
			if _, err := proto.Marshal(got); err != nil || got.GetCode() != messages.Code_CODE_FAILED ||
				proto.Size(got) > 2*actors.ErrorTextBytesMax {
				t.Fatalf("%s: an answer of %d bytes, %v", method, proto.Size(got), err)
			}
		}
	}
	report := g.master().report(false)
	if _, err := proto.Marshal(report); err != nil ||
		len(report.GetTroubled()) != turns.ReportedMax || proto.Size(report) > turns.ReportedMax*512 {
		t.Errorf("a report of %d bytes with %d actors, %v", proto.Size(report), len(report.GetTroubled()), err)
	}
}
