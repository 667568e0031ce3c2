package node

import (
	"slices"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors/replica"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/actors/ringowner"
	"github.com/ringmaster/ringmaster/messages"
)

// prepared counts the nodes whose stores are marked for the newest level.
func (w *world) prepared() int {
	n := 0
	for _, m := range w.nodes {
		if m.disk.identity.GetLevel() == Level {
			n++
		}
	}
	return n
}

func (w *world) level(id string) uint32 { return w.nodes[id].node.Table().GetLevel() }

// newest reports whether every node uses the newest feature level.
func (w *world) newest() bool {
	return !slices.ContainsFunc(w.order, func(id string) bool { return w.level(id) < Level })
}

func TestNewClusterUsesTheNewestLevel(t *testing.T) {
	w := newWorld(t, 3, replica.Limits{})
	w.until("every node to use the newest level", w.newest)
	if n := w.prepared(); n != 3 {
		t.Errorf("%d stores are marked", n)
	}
}

func TestUpgradeNodeByNode(t *testing.T) {
	w := newWorldAt(t, ring.FirstLevel, 3, 4, replica.Limits{})
	w.until("the level of the older programs", func() bool { return w.mastered() && w.level("N1") == ring.FirstLevel })
	for _, id := range w.order {
		w.down(id)
		w.levels[id] = Level
		w.start(id, 3)
		w.up(id)
		w.until(id+" to report its program", func() bool {
			return ring.NewestLevel(ring.MemberByID(w.nodes["N1"].node.Table(), id)) == Level && w.mastered()
		})
		if w.prepared() != 0 || w.level("N1") != ring.FirstLevel {
			t.Fatalf("with %s upgraded %d stores are marked, and the cluster uses level %d", id, w.prepared(), w.level("N1"))
		}
	}
	payload, err := proto.Marshal(&messages.FinalizeUpgradeRequest{})
	if err != nil {
		t.Fatal(err)
	}
	w.nodes["N2"].node.Submit(&messages.Call{
		Kind: ring.SystemKind, Key: ring.TableKey, Method: ringowner.Finalize.Name(), Payload: payload,
	}, func(r *messages.Reply) {
		if r.GetCode() != messages.Code_CODE_OK {
			t.Errorf("finalize: %v", r)
		}
	})
	w.until("the newest level to be used", func() bool {
		if w.level("N1") == Level && w.prepared() < 3 {
			t.Fatalf("the level is used, but only %d stores are marked", w.prepared())
		}
		return w.level("N1") == Level
	})
}
