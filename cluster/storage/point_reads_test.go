package storage

import (
	"bytes"
	"errors"
	"testing"

	"github.com/cockroachdb/pebble/v2"

	"github.com/ringmaster/ringmaster/actors/replica/rows"
)

func TestMissingRowsUseTheBottomFilters(t *testing.T) {
	s := open(t, Config{FS: Memory(), DisableCompactions: true, CacheBytes: tableRows * tableRowBytes / 2})
	ingestRows(t, s, 1)
	for i := range tableRows {
		if _, found, err := s.Get([]byte(tableKey(i) + "x")); found || err != nil {
			t.Fatalf("a missing row is found: %v, %v", found, err)
		}
	}
	if hits := s.engine.db.Metrics().Filter.Hits; hits < tableRows/2 {
		t.Errorf("filters answered %d of %d reads", hits, tableRows)
	}
	if p := &s.engine.points; p.choiceFor(rows.SessionKey(1, "client")) == p.choiceFor(rows.WorkKey(1, 1)) {
		t.Error("two types of rows share a choice")
	}
	wantRows(t, s, 1)
	if s.engine.points.choiceFor([]byte(tableKey(0))).filtered.Load() {
		t.Error("reads of existing rows still search all levels")
	}
}

func TestFilteredReadsSeeChangesAndSnapshots(t *testing.T) {
	s := openAt(t, Memory(), repairFormat)
	ingestRows(t, s, 1)
	view := s.Snapshot()
	defer view.Close()
	must(t, write(t, s, true, put(tableKey(1), ""), rows.Op{Kind: rows.Delete, Key: []byte(tableKey(2))},
		rows.Op{Kind: rows.DeleteRange, Key: []byte(tableKey(3)), Value: []byte(tableKey(4))}))
	s.engine.points.choiceFor([]byte(tableKey(0))).filtered.Store(true)
	for key, want := range map[string]bool{"k000": false, tableKey(1): true, tableKey(2): false, tableKey(3): false} {
		if value, found, err := s.Get([]byte(key)); err != nil || found != want || len(value) > 0 {
			t.Errorf("%s has %d bytes, found: %v, error: %v", key, len(value), found, err)
		}
	}
	for _, op := range tablePuts(1)[:5] {
		if value, _, err := view.Get(op.Key); err != nil || !bytes.Equal(value, op.Value) {
			t.Errorf("the snapshot has lost %s: %v", op.Key, err)
		}
	}
}

func TestFilteredReadsReportDamage(t *testing.T) {
	fs := Memory()
	s := openAt(t, fs, repairFormat)
	path := ingestRows(t, s, 1)
	must(t, s.Close())
	change(t, fs, path, garble(300<<10, 700<<10))
	s = openAt(t, fs, repairFormat)
	s.engine.points.choiceFor([]byte(tableKey(0))).filtered.Store(true)
	_, _, err := s.Get([]byte(tableKey(tableRows / 2)))
	if !errors.As(err, new(*rows.DamageError)) {
		t.Errorf("reading a lost row returns %v", err)
	}
}

func TestFiltersMustFitTheCache(t *testing.T) {
	var table pebble.SSTableInfo
	table.Size, table.TableStats.NumEntries = 100_000, 1000
	for cacheBytes, want := range map[uint64]bool{1000: false, 10_000: true, 100_000: false} {
		if got := filtersHelp([]pebble.SSTableInfo{table}, cacheBytes); got != want {
			t.Errorf("with a cache of %d bytes, got %v", cacheBytes, got)
		}
	}
}
