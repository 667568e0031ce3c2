package consensus

import (
	"testing"

	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"

	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
)

// termStore has one entry of term 3, and counts its scans.
type termStore struct {
	rows.Store
	scans int
}

func (s *termStore) Scan(from, _ []byte, visit func(key, value []byte) error) error {
	s.scans++
	return visit(from, rows.EncodeLogEntry(3, byte(pb.EntryNormal), nil))
}

func TestTermOfKeptEntry(t *testing.T) {
	for _, c := range []struct {
		floorTerm, cutTerm uint64
		scans              int
	}{{3, 3, 0}, {2, 3, 1}, {3, 4, 1}} {
		store := &termStore{}
		l := &Log{
			env:  &shared.Env{Node: &shared.Node{Cfg: shared.Config{Store: store}}},
			tail: raft.NewMemoryStorage(), floor: entryID{10, c.floorTerm},
		}
		if err := l.tail.ApplySnapshot(&pb.Snapshot{Metadata: &pb.SnapshotMetadata{Index: new(uint64(20)), Term: &c.cutTerm}}); err != nil {
			t.Fatal(err)
		}
		if term := l.TermOf(15); term != 3 || store.scans != c.scans {
			t.Errorf("%+v: got term %d after %d scans, want 3", c, term, store.scans)
		}
	}
}
