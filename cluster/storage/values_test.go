package storage

import (
	"bytes"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/cockroachdb/pebble/v2/vfs/errorfs"

	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/cluster/storage/internal/valuelog"
	"github.com/ringmaster/ringmaster/messages"
)

// openWithValues opens a store that has value files of some size, and that only the test sweeps.
func openWithValues(t *testing.T, cfg Config, fileBytes uint64) *Store {
	t.Helper()
	s := open(t, cfg)
	s.stopCollecting()
	s.stopChecking()
	s.engine.values.writer.FileBytes = fileBytes
	must(t, s.UpdateIdentity(func(id *messages.Identity) { id.Level = valuesFormat }))
	return s
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func sweep(t *testing.T, s *Store) {
	t.Helper()
	_, err := s.engine.values.collector.Sweep(t.Context())
	must(t, err)
}

// noise returns the same random bytes for the same seed.
func noise(seed, size int) []byte {
	b := make([]byte, size)
	_, _ = rand.NewChaCha8([32]byte{byte(seed), byte(seed >> 8), byte(seed >> 16)}).Read(b)
	return b
}

func putLarge(key string, value []byte) rows.Op {
	return rows.Op{Key: []byte(key), Splice: &rows.Splice{Data: value}}
}

func valueFiles(t *testing.T, fs FS) (paths []string) {
	t.Helper()
	names, err := fs.List("store")
	must(t, err)
	for _, name := range names {
		if strings.HasSuffix(name, valuelog.Suffix) {
			paths = append(paths, fs.PathJoin("store", name))
		}
	}
	slices.Sort(paths)
	return paths
}

func wantValue(t *testing.T, from interface {
	Get([]byte) ([]byte, bool, error)
}, key string, want []byte,
) {
	t.Helper()
	if got, found, err := from.Get([]byte(key)); !found || err != nil || !bytes.Equal(got, want) {
		t.Fatalf("Get(%s) = %d bytes, %v, %v; want the %d bytes that were written", key, len(got), found, err, len(want))
	}
}

func TestValueFilesWaitForTheirFormat(t *testing.T) {
	fs := Memory()
	s := open(t, Config{FS: fs})
	for level := uint32(1); level <= valuesFormat; level++ {
		must(t, s.UpdateIdentity(func(id *messages.Identity) { id.Level = level }))
		must(t, write(t, s, true, putLarge(fmt.Sprint("k", level), noise(int(level), 100<<10))))
		if files := valueFiles(t, fs); (len(files) > 0) != (level == valuesFormat) {
			t.Fatalf("value files at level %d: %v", level, files)
		}
	}
	must(t, s.Close())
	r, err := OpenReader(quiet(Config{FS: fs}))
	must(t, err)
	for level := 1; level <= int(valuesFormat); level++ {
		wantValue(t, r, fmt.Sprint("k", level), noise(level, 100<<10))
	}
	must(t, r.Close())
}

// A log entry of many small turns has this form.
func TestValueWithASmallSpliceStaysWithItsRow(t *testing.T) {
	s := openWithValues(t, Config{FS: Memory()}, 1<<20)
	data := noise(1, 100<<10)
	must(t, write(t, s, true, rows.Op{Key: []byte("entry"), Value: data, Splice: &rows.Splice{Data: []byte("head")}}))
	if size := s.engine.values.log.Bytes(); size != 0 {
		t.Errorf("the value files have %d bytes", size)
	}
	wantValue(t, s, "entry", slices.Concat([]byte("head"), data))
}

func TestRepeatedBytesAreWrittenOnce(t *testing.T) {
	entry := &rows.Source{Key: []byte("entry"), Head: []byte("head"), Data: noise(1, 64<<10)}
	other := &rows.Source{Key: entry.Key, Head: entry.Head, Data: noise(2, 64<<10)}
	const size = 40 << 10
	for name, test := range map[string]struct {
		data   []byte
		source *rows.Source
		from   int
		shared bool
	}{
		"right":           {entry.Data, entry, 100, true},
		"other offset":    {entry.Data, entry, 101, false},
		"beyond the data": {entry.Data, entry, 2 * size, false},
		"replaced source": {other.Data, other, 100, false},
		"missing source":  {entry.Data, &rows.Source{Key: []byte("e"), Data: entry.Data}, 100, false},
	} {
		t.Run(name, func(t *testing.T) {
			s := openWithValues(t, Config{FS: Memory()}, 1<<20)
			must(t, write(t, s, true, putLarge("entry", slices.Concat(entry.Head, entry.Data))))
			before := s.engine.values.log.Bytes()
			value := slices.Concat([]byte("<"), test.data[100:100+size], []byte(">"))
			splice := &rows.Splice{At: 1, Data: test.data[100 : 100+size], Source: test.source, From: test.from}
			must(t, write(t, s, false, rows.Op{Key: []byte("k"), Value: []byte("<>"), Splice: splice},
				rows.Op{Kind: rows.Delete, Key: entry.Key}))
			if added := s.engine.values.log.Bytes() - before; (added == 0) != test.shared {
				t.Errorf("the row added %d bytes to the files", added)
			}
			wantValue(t, s, "k", value)
		})
	}
}

func TestFailureOfAValueFileIsFinal(t *testing.T) {
	for _, kind := range []errorfs.OpKind{errorfs.OpFileWriteAt, errorfs.OpFileSyncData} {
		disk := NewDisk()
		fault := &injector{err: syscall.EIO, match: func(op errorfs.Op) bool {
			return op.Kind == kind && strings.HasSuffix(op.Path, valuelog.Suffix)
		}}
		s := openWithValues(t, Config{FS: failingFiles{disk.FS(), fault}}, 1<<20)
		must(t, write(t, s, true, putLarge("k", noise(1, 100<<10))))
		fault.on.Store(true)
		if err := write(t, s, false, putLarge("k", noise(2, 100<<10))); !errors.Is(err, syscall.EIO) {
			t.Fatalf("the failed write: %v", err)
		}
		fault.on.Store(false)
		if err := write(t, s, true, put("k", "small")); !errors.Is(err, syscall.EIO) {
			t.Fatalf("a write after the failure: %v", err)
		}
		wantValue(t, open(t, Config{FS: disk.Crash(0, nil).FS()}), "k", noise(1, 100<<10))
	}
}

// The collector releases the writer's lock before its error ends the store. A commit that gets the lock in between
// must not append to the file.
func TestValueWriterKeepsItsFirstError(t *testing.T) {
	fault := &injector{err: syscall.EIO, match: func(op errorfs.Op) bool {
		return op.Kind == errorfs.OpFileSyncData && strings.HasSuffix(op.Path, valuelog.Suffix)
	}}
	s := openWithValues(t, Config{FS: failingFiles{NewDisk().FS(), fault}}, 1<<20)
	must(t, write(t, s, true, putLarge("k", noise(1, 100<<10))))
	writer := s.engine.values.writer
	writer.Lock()
	defer writer.Unlock()
	for _, failing := range []bool{true, false} {
		fault.on.Store(failing)
		if _, err := writer.Separate([]*rows.Write{{Ops: []rows.Op{putLarge("k", noise(2, 100<<10))}}}); !errors.Is(err, syscall.EIO) {
			t.Fatalf("disk failing: %v; got %v, want the first error", failing, err)
		}
	}
}

// failingFiles injects faults into the writes and syncs of value files. errorfs ignores their syncs.
type failingFiles struct {
	FS
	fault errorfs.Injector
}

func (fs failingFiles) OpenReadWrite(name string, category vfs.DiskWriteCategory, opts ...vfs.OpenOption) (vfs.File, error) {
	f, err := fs.FS.OpenReadWrite(name, category, opts...)
	return failingFile{f, name, fs.fault}, err
}

type failingFile struct {
	vfs.File
	name  string
	fault errorfs.Injector
}

func (f failingFile) WriteAt(p []byte, offset int64) (int, error) {
	if err := f.fault.MaybeError(errorfs.Op{Kind: errorfs.OpFileWriteAt, Path: f.name}); err != nil {
		return 0, err
	}
	return f.File.WriteAt(p, offset)
}

func (f failingFile) SyncData() error {
	if err := f.fault.MaybeError(errorfs.Op{Kind: errorfs.OpFileSyncData, Path: f.name}); err != nil {
		return err
	}
	return f.File.SyncData()
}

func TestValueFilesFollowTheLiveData(t *testing.T) {
	const count, size = 200, 64 << 10
	fs := Memory()
	s := openWithValues(t, Config{FS: fs}, 2<<20)
	key := func(i int) string { return fmt.Sprintf("k%d-------%d", i%4, i) }
	for i := range count {
		must(t, write(t, s, false, putLarge(key(i), noise(i, size))))
	}
	sweep(t, s)
	if got := valueFiles(t, fs)[0]; got != "store/000001.val" {
		t.Errorf("a file of live values was rewritten; the oldest is now %s", got)
	}
	if got, err := s.EstimateBytes([]byte("k1"), []byte("k3")); err != nil || got < count*size/4 || got > count*size*3/4 {
		t.Errorf("half of %d bytes are estimated as %d, %v", count*size, got, err)
	}

	view := s.Snapshot()
	must(t, write(t, s, false, rows.Op{Kind: rows.DeleteRange, Key: []byte("k1"), Value: []byte("l")}))
	sweep(t, s)
	for i := range count {
		wantValue(t, view, key(i), noise(i, size))
	}
	must(t, view.Close())
	sweep(t, s)
	if got := s.engine.values.log.Bytes(); got > count*size/2 {
		t.Errorf("a quarter of %d bytes take %d", count*size, got)
	}
	for i := 0; i < count; i += 4 {
		wantValue(t, s, key(i), noise(i, size))
	}

	view = s.Snapshot() // it cannot know the files that follow
	before := s.engine.values.log.Bytes()
	for i := range count / 2 {
		must(t, write(t, s, false, putLarge("later", noise(i, size))))
	}
	sweep(t, s)
	if got := s.engine.values.log.Bytes(); got > before+3<<20 {
		t.Errorf("an older snapshot let the files grow from %d to %d bytes", before, got)
	}
	must(t, view.Close())

	must(t, write(t, s, false, rows.Op{Kind: rows.DeleteRange, Key: []byte("k"), Value: []byte("m")}))
	sweep(t, s)
	if got := s.engine.values.log.Bytes(); got > 512<<10 {
		t.Errorf("an empty store keeps %d bytes in %v", got, valueFiles(t, fs))
	}
}
