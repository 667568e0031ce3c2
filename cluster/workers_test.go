package cluster

import (
	"fmt"
	"slices"
	"sync"
	"testing"

	"google.golang.org/protobuf/types/known/emptypb"

	"github.com/ringmaster/ringmaster/actors"
)

// Handlers of 300 actors wait for each other. All calls succeed, and the partitions keep
// their master.
func TestHandlersThatWait(t *testing.T) {
	const callers = 300
	var all sync.WaitGroup
	all.Add(callers)
	meet := actors.NewCommand[*emptypb.Empty, *emptypb.Empty]("meeting", "Meet")
	cfg := testConfig(t)
	cfg.Behaviors = []*actors.Behavior{actors.Define("meeting",
		actors.On(meet, func(*actors.Tx[*emptypb.Empty], *emptypb.Empty) (*emptypb.Empty, error) {
			all.Done()
			all.Wait()
			return &emptypb.Empty{}, nil
		}))}
	n := startNode(t, cfg)
	await(t, "a ready node", n.Ready())
	terms := func() (all []uint64) {
		s, err := n.status.Status(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		for i := range s.Partitions {
			all = append(all, s.Partitions[i].Term)
		}
		return all
	}
	before := terms()
	errs := make(chan error, callers)
	for i := range callers {
		go func() {
			_, err := meet.Call(t.Context(), n.Client(), fmt.Sprint("a", i), &emptypb.Empty{})
			errs <- err
		}()
	}
	for range callers {
		if err := await(t, "a call", errs); err != nil {
			t.Fatal(err)
		}
	}
	if after := terms(); !slices.Equal(before, after) {
		t.Errorf("partitions changed their master: terms %v, then %v", before, after)
	}
}
