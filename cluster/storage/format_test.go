package storage

import (
	"bytes"
	"testing"

	"github.com/cockroachdb/pebble/v2"

	"github.com/ringmaster/ringmaster/messages"
)

// An older program can read the store until the node's level rises, and refuses it after
// the same write.
func TestFormatFollowsTheLevel(t *testing.T) {
	disk := NewDisk()
	s := open(t, Config{FS: disk.FS()})
	check := func(s *Store, want uint32) {
		t.Helper()
		row, _, err := s.Get(versionKey())
		if err != nil || !bytes.Equal(row, encodeVersion(want)) {
			t.Errorf("version row %q, %v; want format %d", row, err, want)
		}
		if got := s.engine.db.FormatMajorVersion(); got != pebble.FormatValueSeparation {
			t.Errorf("files of format %v, which programs of format 1 may not support", got)
		}
	}
	check(s, 1)
	if err := s.UpdateIdentity(func(id *messages.Identity) { id.Name = "ada" }); err != nil {
		t.Fatal(err)
	}
	check(s, 1)
	for level := uint32(2); level <= FormatVersion; level++ {
		if err := s.UpdateIdentity(func(id *messages.Identity) { id.Level = level }); err != nil {
			t.Fatal(err)
		}
		check(s, level)
		check(open(t, Config{FS: disk.Crash(0, nil).FS()}), level)
	}
}
