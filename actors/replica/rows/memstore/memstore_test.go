package memstore

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/ringmaster/ringmaster/actors/replica/rows"
)

func contents(r interface {
	Scan(from, to []byte, visit func(key, value []byte) error) error
},
) string {
	var list []string
	_ = r.Scan([]byte{0}, []byte{255}, func(key, value []byte) error {
		list = append(list, fmt.Sprintf("%s=%s", key, value))
		return nil
	})
	return strings.Join(list, " ")
}

// TestCrashLosesNewestWrites compares a crash with the contents after each write: it
// goes back by whole writes, and never behind the last sync.
func TestCrashLosesNewestWrites(t *testing.T) {
	key := rapid.Custom(func(t *rapid.T) []byte { return []byte{byte(rapid.IntRange('a', 'f').Draw(t, "key"))} })
	op := rapid.Custom(func(t *rapid.T) rows.Op {
		o := rows.Op{
			Kind: rapid.SampledFrom([]rows.OpKind{rows.Put, rows.Put, rows.Delete, rows.DeleteRange}).Draw(t, "op"), Key: key.Draw(t, "at"),
		}
		if o.Kind != rows.Delete {
			o.Value = key.Draw(t, "value")
		}
		return o
	})
	rapid.Check(t, func(t *rapid.T) {
		r := NewRows()
		history := []string{""} // after each write since the last sync that changed something
		unsynced := 0
		for range rapid.IntRange(1, 20).Draw(t, "writes") {
			sync := rapid.IntRange(0, 4).Draw(t, "sync") == 0
			w := &rows.Write{Ops: rapid.SliceOfN(op, 0, 4).Draw(t, "ops")}
			if err := r.Commit([]*rows.Write{w}, sync); err != nil {
				t.Fatal(err)
			}
			now := contents(r)
			puts := slices.ContainsFunc(w.Ops, func(o rows.Op) bool { return o.Kind == rows.Put })
			unsynced++
			if sync {
				unsynced, history = 0, []string{now}
			} else if puts || now != history[len(history)-1] {
				history = append(history, now)
			}
			if got := r.Unsynced(); got != unsynced {
				t.Fatalf("%d unsynced writes, want %d", got, unsynced)
			}
			for lose, want := range slices.Backward(history) {
				if got := contents(r.Crash(len(history) - 1 - lose)); got != want {
					t.Fatalf("%q after a crash that loses %d writes, want %q", got, len(history)-1-lose, want)
				}
			}
			if got := contents(r.Crash(len(history) + 3)); got != history[0] {
				t.Fatalf("a crash went behind the last sync: %q, want %q", got, history[0])
			}
		}
	})
}

// TestStore: a write shows when the disk is synced, in order, and one that a crash took
// is never done.
func TestStore(t *testing.T) {
	s := New()
	var done []string
	put := func(key string, sync bool) {
		s.Submit(&rows.Write{Sync: sync, Ops: []rows.Op{{Kind: rows.Put, Key: []byte(key)}}, Done: func(err error) {
			done = append(done, fmt.Sprint(key, err, contents(s)))
		}})
	}
	put("a", false)
	put("b", true)
	before := s.Snapshot()
	if got := contents(s); got != "" {
		t.Errorf("%q before the sync", got)
	}
	if !s.Sync() || s.Sync() || s.Batches != 1 {
		t.Errorf("%d batches, want one", s.Batches)
	}
	if want := []string{"a<nil>a=", "b<nil>a= b="}; !slices.Equal(done, want) {
		t.Errorf("done: %q, want %q", done, want)
	}
	if got := contents(before); got != "" {
		t.Errorf("the snapshot changed: %q", got)
	}
	put("c", true)
	put("d", true)
	if got := s.Crash(1); got != 1 {
		t.Errorf("%d writes are kept, want 1", got)
	}
	s.Sync()
	if got := contents(s); got != "a= b= c=" || len(done) != 3 {
		t.Errorf("%q after a crash that kept one write, and %d writes are done", got, len(done))
	}
	clone := s.Clone()
	clone.Edit(rows.Op{Kind: rows.DeleteRange, Key: []byte("a"), Value: []byte("z")})
	for key := range s.All() {
		s.Edit(rows.Op{Kind: rows.Put, Key: []byte(key), Value: []byte("x")})
	}
	got := contents(s)
	if cloned := contents(clone); got != "a=x b=x c=x" || cloned != "" {
		t.Errorf("%q, and the clone has %q", got, cloned)
	}
}
