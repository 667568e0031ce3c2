package storage

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"

	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/cluster/storage/internal/valuelog"
)

// change replaces the content of a file in place, as a bad disk does. A shorter content needs a closed file.
func change(t *testing.T, fs FS, path string, with func([]byte) []byte) {
	t.Helper()
	old, err := readFile(fs, path)
	must(t, err)
	data := with(slices.Clone(old))
	if len(data) < len(old) {
		must(t, fs.Remove(path))
	}
	f, err := fs.OpenReadWrite(path, vfs.WriteCategoryUnspecified)
	must(t, err)
	_, err = f.WriteAt(data, 0)
	must(t, errors.Join(err, f.SyncData(), f.Close()))
}

func flip(t *testing.T, fs FS, path string, at int) {
	t.Helper()
	change(t, fs, path, func(data []byte) []byte { return flipped(data, at) })
}

// checkAll runs one pass of the check.
func checkAll(t *testing.T, s *Store) {
	t.Helper()
	for ended := false; !ended; {
		var err error
		ended, err = s.engine.CheckStep()
		must(t, err)
	}
}

// wantDamage fails the test unless exactly these rows are recorded as damaged.
func wantDamage(t *testing.T, s rows.DamageRecorder, keys ...string) {
	t.Helper()
	var got []string
	for _, d := range s.Damage() {
		got = append(got, string(d.From))
		if !d.IsRow() {
			t.Errorf("a range is damaged: %q to %q", d.From, d.To)
		}
	}
	if !slices.Equal(got, keys) {
		t.Fatalf("the damaged rows are %q, want %q", got, keys)
	}
}

func readDamage(t *testing.T, from interface {
	Get([]byte) ([]byte, bool, error)
}, key string,
) rows.Damage {
	t.Helper()
	_, _, err := from.Get([]byte(key))
	d, ok := rows.AsDamage(err)
	if e, is := errors.AsType[*Error](err); !ok || !is || e.Kind != Corrupt || !d.Overlaps([]byte(key), successor([]byte(key))) {
		t.Fatalf("Get(%s): %v; want the damage of that row", key, err)
	}
	return d
}

const valueBytes = 100 << 10

// threeValues returns a store with the rows k0 to k2, whose values are in one file.
func threeValues(t *testing.T, fs FS) (s *Store, file string) {
	t.Helper()
	s = openWithValues(t, Config{FS: fs}, 1<<20)
	for i := range 3 {
		must(t, write(t, s, true, putLarge(fmt.Sprint("k", i), noise(i, valueBytes))))
	}
	return s, valueFiles(t, fs)[0]
}

func TestDamagedValueFilesAreFound(t *testing.T) {
	for name, test := range map[string]struct {
		damage       func(fs FS, path string)
		atOpen, keys []string
	}{
		"missing": {func(fs FS, path string) { must(t, fs.Remove(path)) }, []string{"k0", "k1", "k2"}, []string{"k0", "k1", "k2"}},
		"cut off": {func(fs FS, path string) {
			change(t, fs, path, func(data []byte) []byte { return data[:valueBytes+5000] })
		}, []string{"k1", "k2"}, []string{"k1", "k2"}},
		"damaged": {func(fs FS, path string) { flip(t, fs, path, valueBytes+5000) }, nil, []string{"k1"}},
	} {
		t.Run(name, func(t *testing.T) {
			fs := Memory()
			s, file := threeValues(t, fs)
			must(t, s.Close())
			test.damage(fs, file)
			s = openWithValues(t, Config{FS: fs}, 1<<20)
			wantDamage(t, s, test.atOpen...)
			checkAll(t, s)
			wantDamage(t, s, test.keys...)
			d := readDamage(t, s, "k1")
			if !strings.Contains(d.Cause, "000001.val is "+name) || !d.Matches(noise(1, valueBytes)) || d.Matches(noise(2, valueBytes)) {
				t.Errorf("the damage has the cause %q, or does not recognize its value", d.Cause)
			}
			for i := range 3 {
				key := fmt.Sprint("k", i)
				if slices.Contains(test.keys, key) {
					must(t, write(t, s, true, putLarge(key, noise(i, valueBytes))))
				}
				wantValue(t, s, key, noise(i, valueBytes))
			}
			wantDamage(t, s)
			checkAll(t, s)
			if left := s.engine.values.log.Incomplete(); len(left) > 0 {
				t.Errorf("the store still depends on %v", left)
			}
		})
	}
}

func TestDamageLastsUntilTheRowChanges(t *testing.T) {
	for name, op := range map[string]rows.Op{
		"put":    put("k1", "new"),
		"delete": {Kind: rows.Delete, Key: []byte("k1")},
		"range":  {Kind: rows.DeleteRange, Key: []byte("k05"), Value: []byte("k2")},
	} {
		t.Run(name, func(t *testing.T) {
			disk := NewDisk()
			s, file := threeValues(t, disk.FS())
			flip(t, disk.FS(), file, valueBytes+5000)
			readDamage(t, s, "k1")
			must(t, write(t, s, true, rows.Op{Kind: rows.DeleteRange, Key: []byte("k05"), Value: []byte("k1")}))
			disk = disk.Crash(0, nil)
			r, err := OpenReader(quiet(Config{FS: disk.FS()}))
			must(t, err)
			wantDamage(t, r, "k1")
			must(t, r.Close())
			s = openWithValues(t, Config{FS: disk.FS()}, 1<<20)
			wantDamage(t, s, "k1")
			view := s.Snapshot()
			must(t, write(t, s, true, op))
			readDamage(t, view, "k1")
			wantDamage(t, s)
			wantDamage(t, open(t, Config{FS: disk.Crash(0, nil).FS()}))
		})
	}
}

func TestScansStopAtADamagedValue(t *testing.T) {
	fs := Memory()
	s, file := threeValues(t, fs)
	flip(t, fs, file, valueBytes+5000)
	for want, scan := range map[string]func(from, to []byte, visit func(k, v []byte) error) error{"k0": s.Scan, "k2": s.ScanBack} {
		visited := ""
		err := scan([]byte("k"), []byte("l"), func(key, _ []byte) error {
			visited += string(key)
			return nil
		})
		if d, ok := rows.AsDamage(err); !ok || string(d.From) != "k1" || visited != want {
			t.Errorf("visited %q, want %q; then %v", visited, want, err)
		}
	}
}

func TestRepairNeverPointsIntoDamage(t *testing.T) {
	fs := Memory()
	s, file := threeValues(t, fs)
	source := &rows.Source{Key: []byte("k1"), Data: noise(1, valueBytes)}
	state := rows.Op{Key: []byte("state"), Splice: &rows.Splice{Data: source.Data, Source: source}}
	must(t, write(t, s, true, state))
	flip(t, fs, file, valueBytes+5000)
	readDamage(t, s, "state")
	_, err := s.engine.CheckStep()
	must(t, err)
	wantDamage(t, s, "k1", "state") // the first step reads the file in which a read has found damage
	must(t, write(t, s, true, state))
	wantValue(t, s, "state", source.Data)
}

func TestCollectorKeepsADamagedValue(t *testing.T) {
	fs := Memory()
	s, file := threeValues(t, fs)
	for i := range 8 {
		must(t, write(t, s, true, putLarge("garbage", noise(i, valueBytes))))
	}
	must(t, write(t, s, true, put("garbage", "")))
	flip(t, fs, file, valueBytes+5000)
	must(t, s.engine.CollectValues())
	wantDamage(t, s, "k1")
	wantValue(t, s, "k2", noise(2, valueBytes))
	flip(t, fs, file, valueBytes+5000) // the error was temporary
	checkAll(t, s)
	wantDamage(t, s)
	must(t, s.engine.CollectValues())
	wantValue(t, s, "k1", noise(1, valueBytes))
	if slices.Contains(valueFiles(t, fs), file) {
		t.Errorf("%s has stayed", file)
	}
}

func TestPurgeRemovesAFileWithDamage(t *testing.T) {
	fs := Memory()
	s, file := threeValues(t, fs)
	erased := rows.Op{Key: []byte{3, 'e'}, Splice: &rows.Splice{Data: noise(9, valueBytes)}}
	must(t, write(t, s, true, erased))
	must(t, write(t, s, true, rows.Op{Kind: rows.Delete, Key: erased.Key}))
	flip(t, fs, file, valueBytes+5000)
	done := make(chan struct{})
	s.Purge(rows.Scope{}, func() { close(done) })
	await(t, done)
	for name, data := range readFiles(t, fs) {
		if bytes.Contains(data, erased.Splice.Data[:100]) {
			t.Errorf("%s has the erased value", name)
		}
	}
	readDamage(t, s, "k1")
	wantDamage(t, s, "k1")
	wantValue(t, s, "k0", noise(0, valueBytes))
}

func TestLostRowStaysDamaged(t *testing.T) {
	fs := Memory()
	s, _ := threeValues(t, fs)
	lose := func(key string) rows.Op { return rows.Op{Kind: rows.Lose, Key: []byte(key)} }
	must(t, write(t, s, true, lose("k1"), lose("k2"), put("k2", "known"), rows.Op{Kind: rows.Delete, Key: []byte("k0")}))
	wantDamage(t, s, "k1")
	must(t, s.engine.CollectValues())
	must(t, s.Close())
	s = openWithValues(t, Config{FS: fs}, 1<<20)
	checkAll(t, s)
	wantDamage(t, s, "k1")
	if d := readDamage(t, s, "k1"); d.Matches != nil || s.engine.values.log.Bytes() > valueBytes {
		t.Errorf("the lost row keeps its checksum, or its file: %+v", d)
	}
}

func TestUnreadableValueIsDamage(t *testing.T) {
	fault := &injector{err: syscall.EIO, match: func(op errorfs.Op) bool {
		return op.Kind == errorfs.OpFileReadAt && strings.HasSuffix(op.Path, valuelog.Suffix) && op.Offset == valueBytes
	}}
	s, _ := threeValues(t, errorfs.Wrap(Memory(), fault))
	fault.on.Store(true)
	checkAll(t, s)
	wantDamage(t, s, "k1")
}

func TestValuesOfADeletedFileAreSaved(t *testing.T) {
	fs := Memory()
	s, file := threeValues(t, fs)
	must(t, fs.Remove(file))
	checkAll(t, s)
	_ = s.Kill() // it returns that it was killed
	s = open(t, Config{FS: fs})
	for i := range 3 {
		wantValue(t, s, fmt.Sprint("k", i), noise(i, valueBytes))
	}
}
