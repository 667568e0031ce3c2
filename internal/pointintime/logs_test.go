package pointintime

import (
	"context"
	"os"
	"path"
	"path/filepath"
	"slices"
	"testing"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/internal/archive"
	"github.com/ringmaster/ringmaster/internal/backups"
)

// pruningStore calls prune before each read, when the reader has already listed the segment.
type pruningStore struct {
	archive.Store
	prune func(key string)
}

func (s pruningStore) Read(ctx context.Context, o backups.Object, length int64) ([]byte, error) {
	s.prune(o.Key)
	return s.Store.Read(ctx, o, length)
}

// A reader starts before the first segment that its backup needs. The ring owner deletes those segments when the previous backup expires.
func TestPruningBesideAReader(t *testing.T) {
	c := newCluster(t, 1, 1)
	c.turns(1, 1, c.set(1, 1, "first"))
	pruned := c.segment(5, 1)
	c.turns(1, 6, c.set(1, 1, "second"))
	c.segment(10, 1)
	needed := archive.NeededFrom(c.progress)
	c.emptyBackup(12)
	last := c.turns(1, 16, c.set(1, 1, "third"))
	c.segment(20, 1)

	a := c.open()
	base, err := a.openBase(t.Context(), at(20), at(20))
	c.check(err)
	defer base.Close()
	l := a.logsAfter(base.Manifest(), actors.ActorID{}, at(20))
	l.reader.Store = pruningStore{a.folder, func(key string) {
		if path.Base(key) != filepath.Base(pruned) {
			return
		}
		if err := archive.Prune(t.Context(), a.folder, l.reader.Chain, needed); err != nil {
			t.Error(err)
		}
	}}
	var got []uint64
	c.check(l.readPartition(t.Context(), func(e *entry) error {
		got = append(got, e.index)
		return nil
	}))
	if want := []uint64{last.GetIndex()}; !slices.Equal(got, want) {
		t.Errorf("read the entries %v, want %v", got, want)
	}
	if _, err := os.Stat(pruned); err == nil {
		t.Error("the reader did not try the pruned segment")
	}
}
