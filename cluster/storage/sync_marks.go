package storage

import (
	"encoding/binary"
	"errors"
	"io"
	"io/fs"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/ringmaster/ringmaster/cluster/storage/internal/valuelog"
)

// marksFile stores the sync marks. Its name sorts first, so that a tool that copies a running
// store in the order of names never gets marks that are ahead of the logs.
const marksFile = "000000.synced"

// The file is one sector, which disks write atomically: a checksum, then the manifest's
// mark and the logs' marks.
const (
	marksBytes = 512
	markBytes  = 16
	logMarks   = (marksBytes-4)/markBytes - 1
)

// mark records that the file with a number is durable up to a length.
type mark struct{ number, length uint64 }

// syncMarks records how much of the manifest and the write-ahead logs was synced, so that verify can tell a torn tail
// from damage.
//
// After a power loss, a log may end in a torn tail: any part of the bytes after the last sync may be missing. These bytes
// were never acknowledged, so a start must drop them. A bad sector among the synced bytes looks the same: a chunk fails
// its checksum. Pebble usually takes that chunk for the end of the file, drops all later records, and deletes the file.
// The node would then forget entries and votes that it has acknowledged, and could help to elect a leader without
// them. Such a store must not open.
//
// The simpler rules fail:
//
//   - Refusing each broken chunk would refuse healthy stores after most power losses.
//   - Refusing a broken chunk if an intact one follows would too, because disks write unsynced pages in any order. It
//     would also miss a file that is cut off.
//   - Syncing the durable length to a second file would be exact, but would make each commit wait for two syncs.
//
// So a log's mark is written after each sync and before the writes are acknowledged, but gets no sync of its own. The
// kernel keeps the mark across a stop or a crash of the process, and it is exact then. After a power loss it may be
// behind, but it is never ahead: a file that is intact for less than its mark has lost synced data. Beyond the mark,
// recordScan.afterBreak looks for proof in the log itself, which leaves only the last three syncs in doubt. The manifest
// changes rarely, so its mark is synced.
//
//	mark.length <= the durable length of the mark's file
//	logs[i].number < logs[i+1].number, so the last log is the one in use
//	logs[i].length never decreases
//
// Older programs ignore the marks' file. Without that file, or if it is damaged, only the proof in the log remains.
type syncMarks struct {
	mu sync.Mutex
	// file is nil until the store has opened.
	file     vfs.File
	manifest mark
	// logs lists the log that was in use when the manifest last changed, and all later logs.
	// Pebble deletes a log only after such a change.
	logs   []mark
	buffer [marksBytes]byte
}

// readMarks returns the stored marks. There are none if their file is missing or damaged.
func readMarks(fsys FS, dir string) (manifest mark, logs []mark, err error) {
	f, err := fsys.Open(fsys.PathJoin(dir, marksFile))
	if errors.Is(err, fs.ErrNotExist) {
		return mark{}, nil, nil
	}
	if err != nil {
		return mark{}, nil, err
	}
	defer f.Close()
	data, err := io.ReadAll(io.LimitReader(f, marksBytes))
	if err != nil || len(data) < marksBytes || binary.LittleEndian.Uint32(data) != checksum(data[4:]) {
		return mark{}, nil, err
	}
	var all []mark
	for b := range slices.Chunk(data[4:4+(1+logMarks)*markBytes], markBytes) {
		all = append(all, mark{binary.LittleEndian.Uint64(b), binary.LittleEndian.Uint64(b[8:])})
	}
	return all[0], slices.DeleteFunc(all[1:], func(m mark) bool { return m.length == 0 }), nil
}

// open starts to store the marks.
func (m *syncMarks) open(fsys FS, dir string) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	f, err := fsys.OpenReadWrite(fsys.PathJoin(dir, marksFile), vfs.WriteCategoryUnspecified)
	if err != nil {
		return err
	}
	m.file = f
	return m.store(true)
}

// close releases the file, after a sync if durably is set.
func (m *syncMarks) close(durably bool) (err error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	f := m.file
	if f == nil {
		return nil
	}
	m.file = nil
	if durably {
		err = f.SyncData()
	}
	return errors.Join(err, f.Close())
}

func (m *syncMarks) store(durably bool) error {
	if m.file == nil {
		return nil
	}
	clear(m.buffer[:])
	b := m.manifest.appendTo(m.buffer[:4])
	for _, log := range m.logs[max(0, len(m.logs)-logMarks):] {
		b = log.appendTo(b)
	}
	binary.LittleEndian.PutUint32(m.buffer[:], checksum(m.buffer[4:]))
	if _, err := m.file.WriteAt(m.buffer[:], 0); err != nil || !durably {
		return err
	}
	return m.file.SyncData()
}

func (m mark) appendTo(b []byte) []byte {
	return binary.LittleEndian.AppendUint64(binary.LittleEndian.AppendUint64(b, m.number), m.length)
}

// current returns the marks of the files that a start would read.
func (m *syncMarks) current() (manifest mark, logs []mark) {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.manifest, slices.Clone(m.logs)
}

func (m *syncMarks) logCreated(number uint64) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	if n := len(m.logs); n > 0 && m.logs[n-1].number >= number {
		return valuelog.Violation("log %d is created after log %d", number, m.logs[n-1].number)
	}
	m.logs = append(m.logs, mark{number: number})
	return nil
}

func (m *syncMarks) logSynced(log mark) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	if i := slices.IndexFunc(m.logs, func(l mark) bool { return l.number == log.number }); i >= 0 {
		if log.length < m.logs[i].length {
			return valuelog.Violation("log %d is synced to byte %d, but its mark is at byte %d", log.number, log.length, m.logs[i].length)
		}
		m.logs[i] = log
	}
	return m.store(false)
}

func (m *syncMarks) manifestSynced(manifest mark) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.manifest, m.logs = manifest, m.logs[max(0, len(m.logs)-1):]
	return m.store(true)
}

// logNumber returns the number in the name of a write-ahead log.
func logNumber(name string) (number uint64, ok bool) {
	digits, ok := strings.CutSuffix(name, ".log")
	number, err := strconv.ParseUint(digits, 10, 64)
	return number, ok && err == nil
}

// manifestNumber returns the number in the name of a manifest.
func manifestNumber(name string) (number uint64, ok bool) {
	digits, ok := strings.CutPrefix(name, "MANIFEST-")
	number, err := strconv.ParseUint(digits, 10, 64)
	return number, ok && err == nil
}

// markedFS updates the marks when a log or a manifest is synced.
type markedFS struct {
	vfs.FS
	marks *syncMarks
}

// Create implements vfs.FS.
func (fs markedFS) Create(name string, category vfs.DiskWriteCategory) (vfs.File, error) {
	f, err := fs.FS.Create(name, category)
	if err != nil {
		return nil, err
	}
	if number, ok := logNumber(fs.PathBase(name)); ok {
		if err := fs.marks.logCreated(number); err != nil {
			return nil, errors.Join(err, f.Close())
		}
		return &markedFile{File: f, written: mark{number: number}, synced: fs.marks.logSynced}, nil
	}
	if number, ok := manifestNumber(fs.PathBase(name)); ok {
		// The marks and Pebble's marker file name a new manifest before Pebble syncs the directory.
		if err := syncDir(fs.FS, fs.PathDir(name)); err != nil {
			return nil, errors.Join(err, f.Close())
		}
		return &markedFile{File: f, written: mark{number: number}, synced: fs.marks.manifestSynced}, nil
	}
	return f, nil
}

// Unwrap implements vfs.FS.
func (fs markedFS) Unwrap() vfs.FS { return fs.FS }

// markedFile is a log or a manifest that is being written.
type markedFile struct {
	vfs.File
	written mark
	synced  func(mark) error
}

// Write implements vfs.File.
func (f *markedFile) Write(p []byte) (int, error) {
	n, err := f.File.Write(p)
	f.written.length += uint64(n)
	return n, err
}

// Sync implements vfs.File.
func (f *markedFile) Sync() error { return f.after(f.File.Sync()) }

// SyncData implements vfs.File.
func (f *markedFile) SyncData() error { return f.after(f.File.SyncData()) }

func (f *markedFile) after(syncErr error) error {
	if syncErr != nil {
		return syncErr
	}
	return f.synced(f.written)
}
