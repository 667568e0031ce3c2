package storage

import (
	"bytes"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/cluster/storage/internal/parity"
	"github.com/ringmaster/ringmaster/messages"
)

// tableRows of tableRowBytes make a table of a megabyte.
const tableRows, tableRowBytes = 1000, 1000

func tableKey(i int) string { return fmt.Sprintf("k%04d", i) }

// openAt opens a store with a feature level, which only the test checks.
func openAt(t *testing.T, fs FS, level uint32) *Store {
	t.Helper()
	s := open(t, Config{FS: fs, DisableCompactions: true})
	must(t, s.UpdateIdentity(func(id *messages.Identity) { id.Level = level }))
	return s
}

func tablePuts(version int) (puts []rows.Op) {
	for i := range tableRows {
		puts = append(puts, rows.Op{Key: []byte(tableKey(i)), Value: noise(version*tableRows+i, tableRowBytes)})
	}
	return puts
}

// ingestRows adds a table with a version of all rows, and returns its path.
func ingestRows(t *testing.T, s *Store, version int) (path string) {
	t.Helper()
	b := s.NewBulk()
	b.Add(tablePuts(version), func(error) {})
	b.Submit()
	must(t, write(t, s, true))
	for name, data := range readFiles(t, s.engine.failure.fs) {
		if strings.HasSuffix(name, ".sst") && len(data) > tableRows*tableRowBytes {
			path = max(path, "store/"+name)
		}
	}
	return path
}

func wantRows(t *testing.T, s *Store, version int) {
	t.Helper()
	for _, op := range tablePuts(version) {
		wantValue(t, s, string(op.Key), op.Value)
	}
}

func garble(from, to int) func([]byte) []byte {
	return func(data []byte) []byte {
		copy(data[from:to], noise(-1, to-from))
		return data
	}
}

func scatter(bits int) func([]byte) []byte {
	return func(data []byte) []byte {
		rng := rand.New(rand.NewPCG(1, uint64(len(data))))
		for range bits {
			data[rng.IntN(len(data))] ^= 1 << rng.IntN(8)
		}
		return data
	}
}

func TestParityRepairsTables(t *testing.T) {
	for name, damage := range map[string]func([]byte) []byte{
		"scattered bits": scatter(200),
		"burst":          garble(300<<10, 428<<10),
		"footer":         func(data []byte) []byte { return garble(len(data)-2000, len(data))(data) },
		"cut off":        func(data []byte) []byte { return data[:len(data)-100_000] },
	} {
		for _, finder := range []string{"read", "check", "compaction"} {
			t.Run(name+"/"+finder, func(t *testing.T) {
				fs := Memory()
				s := openAt(t, fs, repairFormat)
				must(t, write(t, s, true, put(tableKey(5), "old")))
				path := ingestRows(t, s, 1)
				must(t, s.Close())
				intact, _ := readFile(fs, path)
				change(t, fs, path, damage)
				if name == "scattered bits" {
					change(t, fs, path+parity.Suffix, scatter(20))
				}
				s = openAt(t, fs, repairFormat)
				switch finder {
				case "check":
					checkAll(t, s)
					if got, _ := readFile(fs, path); !bytes.Equal(got, intact) {
						t.Error("the table is not restored")
					}
				case "compaction":
					must(t, s.engine.db.Compact(t.Context(), []byte("k"), []byte("l"), false))
				}
				wantRows(t, s, 1)
				wantDamage(t, s)
				if s.Metrics().RepairedFiles != 1 {
					t.Errorf("%d repairs are counted", s.Metrics().RepairedFiles)
				}
			})
		}
	}
}

func TestParityFilesFollowTheirTables(t *testing.T) {
	fs := Memory()
	count := func() (tables, parities int) {
		for name := range readFiles(t, fs) {
			if strings.HasSuffix(name, parity.Suffix) {
				parities++
			} else if strings.HasSuffix(name, ".sst") {
				tables++
			}
		}
		return tables, parities
	}
	s := openAt(t, fs, repairFormat-1)
	path := ingestRows(t, s, 1)
	checkAll(t, s)
	if _, parities := count(); parities > 0 {
		t.Fatal("an older program would not delete these parity files")
	}
	must(t, s.UpdateIdentity(func(id *messages.Identity) { id.Level = repairFormat }))
	checkAll(t, s)
	intact, err := readFile(fs, path+parity.Suffix)
	must(t, err)
	change(t, fs, path+parity.Suffix, garble(0, 5000))
	checkAll(t, s)
	if got, _ := readFile(fs, path+parity.Suffix); !bytes.Equal(got, intact) {
		t.Error("the damaged parity file is not replaced")
	}
	ingestRows(t, s, 2)
	must(t, errors.Join(s.engine.db.Compact(t.Context(), []byte{0}, []byte("l"), false), s.Close()))
	if tables, parities := count(); tables != parities {
		t.Errorf("%d tables have %d parity files", tables, parities)
	}
}

// flippingDisk flips a bit in the first block of each table that is written under a temporary name.
type flippingDisk struct{ FS }

func (d flippingDisk) Create(name string, category vfs.DiskWriteCategory) (vfs.File, error) {
	f, err := d.FS.Create(name, category)
	if err != nil || !strings.HasSuffix(name, ".dbtmp") {
		return f, err
	}
	return &flippingFile{File: f}, nil
}

type flippingFile struct {
	vfs.File
	started bool
}

func (f *flippingFile) Write(p []byte) (int, error) {
	if !f.started && len(p) > 16<<10 { // Pebble's options are shorter
		p = flipped(p, 100)
	}
	f.started = true
	return f.File.Write(p)
}

func TestTablesAreRepairedBeforeTheyAreIngested(t *testing.T) {
	s := openAt(t, flippingDisk{Memory()}, repairFormat)
	ingestRows(t, s, 1)
	wantRows(t, s, 1)
	must(t, s.engine.replaceManifest(t.Context(), t.Context().Err))
	if got := s.Metrics().RepairedFiles; got < 1+fillerTables {
		t.Errorf("%d files were repaired, want the bulk and the tables that fill the manifest", got)
	}
}

func TestDeletedTableIsRestoredWhileItIsOpen(t *testing.T) {
	fs := Memory()
	s := openAt(t, fs, repairFormat)
	path := ingestRows(t, s, 1)
	wantValue(t, s, tableKey(0), noise(tableRows, tableRowBytes))
	must(t, fs.Remove(path))
	checkAll(t, s)
	must(t, s.Close())
	wantRows(t, openAt(t, fs, repairFormat), 1)
}

// readAround returns the number of rows that scans find around the damage. All must have a version.
func readAround(t *testing.T, s *Store, version int, back bool) (count int) {
	t.Helper()
	from, to, scan := []byte("k"), []byte("l"), s.Scan
	if back {
		scan = s.ScanBack
	}
	puts := tablePuts(version)
	for {
		err := scan(from, to, func(key, value []byte) error {
			count++
			if !slices.ContainsFunc(puts, func(op rows.Op) bool { return bytes.Equal(op.Key, key) && bytes.Equal(op.Value, value) }) {
				return fmt.Errorf("row %s has a wrong value", key)
			}
			return nil
		})
		d, damaged := rows.AsDamage(err)
		switch {
		case !damaged:
			must(t, err)
			return count
		case back:
			to = d.From
		default:
			from = d.To
		}
	}
}

func TestLostBlocksCostOnlyTheirRows(t *testing.T) {
	for name, find := range map[string]func(*testing.T, *Store){
		"get":       func(t *testing.T, s *Store) { readDamage(t, s, tableKey(400)) },
		"scan":      func(t *testing.T, s *Store) { readAround(t, s, 2, false) },
		"scan back": func(t *testing.T, s *Store) { readAround(t, s, 2, true) },
		"check":     checkAll,
		"compaction": func(t *testing.T, s *Store) {
			if s.engine.db.Compact(t.Context(), []byte("k"), []byte("l"), false) == nil {
				t.Error("the compaction has read the damaged blocks")
			}
			_, err := s.engine.CheckStep()
			must(t, err)
		},
	} {
		t.Run(name, func(t *testing.T) {
			disk := NewDisk()
			s := openAt(t, disk.FS(), repairFormat)
			ingestRows(t, s, 1) // this version must not come back
			change(t, disk.FS(), ingestRows(t, s, 2), garble(300_000, 600_000))
			older := s.Snapshot()
			find(t, s)
			lost := s.Damage()
			if len(lost) != 1 || string(lost[0].From) < tableKey(270) || string(lost[0].To) > tableKey(620) {
				t.Fatalf("the damage is %v, want about the rows 300 to 600", lost)
			}
			must(t, write(t, s, true, rows.Op{Kind: rows.DeleteRange, Key: []byte(tableKey(400)), Value: []byte(tableKey(401))}))
			if _, found, err := s.Get([]byte(tableKey(400))); found || err != nil || len(s.Damage()) != 2 {
				t.Errorf("a deleted row: %v, %v; the damage is %v", found, err, s.Damage())
			}
			readDamage(t, older, tableKey(400))
			newer := s.Snapshot()
			_ = newer.Scan([]byte("k"), []byte("l"), func(key, _ []byte) error {
				if bytes.Compare(key, lost[0].From) >= 0 {
					t.Fatalf("a scan of a snapshot has passed the damage, and reached %s", key)
				}
				return nil
			})

			s = openAt(t, disk.Crash(0, nil).FS(), repairFormat)
			readDamage(t, s, tableKey(401))
			outside := slices.DeleteFunc(tablePuts(2), func(op rows.Op) bool { return lost[0].Overlaps(op.Key, successor(op.Key)) })
			forward := readAround(t, s, 2, false)
			if back := readAround(t, s, 2, true); forward != len(outside) || back != len(outside) {
				t.Errorf("scans find %d and %d of the %d rows outside the damage", forward, back, len(outside))
			}
			inside := slices.DeleteFunc(tablePuts(2), func(op rows.Op) bool { return !lost[0].Overlaps(op.Key, successor(op.Key)) })
			must(t, write(t, s, true, append([]rows.Op{{Kind: rows.DeleteRange, Key: lost[0].From, Value: lost[0].To}}, inside...)...))
			checkAll(t, s)
			must(t, s.engine.db.Compact(t.Context(), []byte("k"), []byte("l"), false))
			wantDamage(t, s)
			wantRows(t, s, 2)
		})
	}
}

func TestMissingTableCostsOnlyItsRows(t *testing.T) {
	fs := Memory()
	s := openAt(t, fs, repairFormat)
	must(t, write(t, s, true, put("other", "value")))
	path := ingestRows(t, s, 1)
	must(t, errors.Join(s.Close(), fs.Remove(path)))
	s = openAt(t, fs, repairFormat)
	if d := readDamage(t, s, tableKey(5)); string(d.From) != tableKey(0) || string(d.To) != tableKey(tableRows-1)+"\x00" {
		t.Errorf("the damage is %q to %q, want the table's keys", d.From, d.To)
	}
	wantValue(t, s, "other", []byte("value"))
}

func TestPurgeRemovesADamagedTable(t *testing.T) {
	fs := Memory()
	s := openAt(t, fs, repairFormat)
	path := ingestRows(t, s, 1)
	change(t, fs, path, garble(300_000, 600_000))
	checkAll(t, s)
	done := make(chan struct{})
	s.Purge(rows.Scope{}, func() { close(done) })
	await(t, done)
	if _, err := fs.Stat(path); err == nil || readAround(t, s, 1, false) < 600 {
		t.Errorf("%s has stayed with the rows that were cut out, or its other rows are gone", path)
	}
}

// An older program would take a range that was cut out for an empty one.
func TestOlderFormatOnlyRecordsADamagedTable(t *testing.T) {
	fs := Memory()
	s := openAt(t, fs, repairFormat-1)
	flip(t, fs, ingestRows(t, s, 1), 400_500)
	checkAll(t, s)
	must(t, s.Close())
	s = openAt(t, fs, repairFormat-1)
	if got := s.Damage(); len(got) != 1 || got[0].From[0] != prefixNode {
		t.Errorf("the damage is %v, want that of the node", got)
	}
	err := s.Scan([]byte("k"), []byte("l"), func(_, _ []byte) error { return nil })
	if e, ok := errors.AsType[*Error](s.Err()); !ok || e.Kind != Corrupt || err == nil {
		t.Errorf("after a read of the damage, the store's failure is %v", s.Err())
	}
}
