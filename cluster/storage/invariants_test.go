package storage

import (
	"errors"
	"strings"
	"testing"

	"github.com/cockroachdb/pebble/v2"

	"github.com/ringmaster/ringmaster/cluster/storage/internal/valuelog"
)

// Each case changes a field of an idle store, as a bug would, and returns the error of the next operation.
func TestViolatedInvariantStopsTheStore(t *testing.T) {
	for _, test := range []struct {
		name    string
		violate func(t *testing.T, s *Store) error
		want    string
	}{
		{"a sync is not awaited", func(t *testing.T, s *Store) error {
			t.Helper()
			s.engine.numbers.next++
			return write(t, s, true, put("k1", ""))
		}, "sync 5 ended after sync 3"},
		{"an answer overtakes a sync", func(t *testing.T, s *Store) error {
			t.Helper()
			s.engine.numbers.next++
			return write(t, s, true)
		}, "a group that depends on sync 4 is answered at sync 3"},
		{"a batch is not reset", func(t *testing.T, s *Store) error {
			t.Helper()
			batch := s.engine.newBatch()
			must(t, batch.Delete([]byte("k0"), pebble.NoSync))
			_, err := s.engine.apply(batch, nil, true)
			return err
		}, "a reused batch still holds 1 operations"},
		{"a bulk is out of order", func(t *testing.T, s *Store) error {
			t.Helper()
			s.queue.mu.Lock()
			s.queue.bulks = []queuedBulk{{after: 7}}
			s.queue.mu.Unlock()
			return write(t, s, true, put("k1", ""))
		}, "a bulk follows write 7"},
		{"a mark is ahead of its log", func(t *testing.T, s *Store) error {
			t.Helper()
			m := &s.engine.marks
			m.mu.Lock()
			m.logs[len(m.logs)-1].length = 1_000_000
			m.mu.Unlock()
			return write(t, s, true, put("k1", ""))
		}, "its mark is at byte 1000000"},
		{"a pin ends twice", func(t *testing.T, s *Store) error {
			t.Helper()
			values := s.engine.values.log
			pin := values.Narrow(values.Pin())
			values.Unpin(pin)
			values.Unpin(pin)
			return s.engine.CollectValues()
		}, "has -1 readers"},
	} {
		t.Run(test.name, func(t *testing.T) {
			disk := NewDisk()
			fatal := newFatals()
			s := openWithValues(t, Config{FS: disk.FS(), OnFatal: fatal.call}, 1<<20)
			must(t, write(t, s, true, put("k0", "kept")))

			err := test.violate(t, s)
			if !errors.Is(err, valuelog.ErrInvariant) {
				t.Fatalf("got %v, want a violation", err)
			}
			if text := err.Error(); !strings.Contains(text, test.want) || !strings.HasSuffix(text, nextReport) {
				t.Errorf("got %q, want a request for a bug report with %q", text, test.want)
			}
			if later := write(t, s, true, put("k2", "")); !errors.Is(later, err) {
				t.Errorf("a later write got %v, want the violation", later)
			}
			if got := fatal.all(); len(got) != 1 || !errors.Is(got[0], err) {
				t.Errorf("OnFatal got %v, want the violation once", got)
			}

			_ = s.Close() // it may return the violation again
			again := open(t, Config{FS: disk.Crash(0, nil).FS()})
			wantNumberKept(t, s, again)
			wantValue(t, again, "k0", []byte("kept"))
			if _, found, err := again.Get([]byte("k2")); found || err != nil {
				t.Errorf("the refused write after a restart: found %v, %v", found, err)
			}
		})
	}
}
