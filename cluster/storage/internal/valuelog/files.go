package valuelog

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/vfs"
)

// Suffix ends the name of each value file.
const Suffix = ".val"

func fileName(number uint64) string { return fmt.Sprintf("%06d%s", number, Suffix) }

func fileNumber(name string) (number uint64, ok bool) {
	digits, ok := strings.CutSuffix(name, Suffix)
	number, err := strconv.ParseUint(digits, 10, 64)
	return number, ok && err == nil && name == fileName(number)
}

// corrupt returns the error for a damaged file.
func corrupt(file uint64, format string, args ...any) error {
	return fmt.Errorf("%s %s: %w", fileName(file), fmt.Sprintf(format, args...), pebble.ErrCorruption)
}

// file is one value file. It is in use, then closing, then retired, and at last a spare or deleted:
//
//	retired > 0 implies closing, and born < retired <= files.epoch
type file struct {
	number uint64
	// reader is nil if the file was missing when the store opened.
	reader vfs.File
	// size is the file's size on the disk. A reused file may be longer than its values.
	size atomic.Uint64
	// closing is set once no row may get a new pointer into the file. The writer's lock guards it.
	closing bool
	// born is the epoch of the file's creation; 0: the file is from an earlier boot. retired is the
	// epoch since which no row refers to the file; 0: rows may still refer to it.
	born, retired uint64
	// damaged is set once a value in the file was found damaged, incomplete once the file was found missing or cut off.
	damaged, incomplete atomic.Bool
}

// sound reports whether nothing is known against the reuse of the file's bytes or space.
func (f *file) sound() bool { return !f.damaged.Load() && !f.incomplete.Load() }

func (f *file) close() error {
	if f.reader == nil {
		return nil
	}
	return f.reader.Close()
}

// files is the set of value files and of their readers.
//
//	f.number <= newest for each file f, and purged <= newest
//	readers[p] > 0 and p.from <= epoch for each pin p
//	no spare is in byNumber, and no pin covers a spare
type files struct {
	fs  vfs.FS
	dir string

	mu       sync.Mutex
	byNumber map[uint64]*file
	newest   uint64
	// epoch grows whenever a file is created or retired. readers counts the readers that hold each pin.
	epoch   uint64
	readers map[Pin]int
	// spares are files without values or readers. Overwriting one is cheaper than growing a new one.
	spares []*file
	// purged is the newest file that a purge has seen. No file up to that number is reused, because a
	// reused file keeps old values beyond its end.
	purged uint64
}

// sparesMax covers what the collector frees at a time in a small store.
const sparesMax = 4

func (s *files) path(number uint64) string { return s.fs.PathJoin(s.dir, fileName(number)) }

func (s *files) get(number uint64) *file {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.byNumber[number]
}

// add opens an existing file for reading.
func (s *files) add(number uint64) (*file, error) {
	reader, err := s.fs.Open(s.path(number), vfs.RandomReadsOption)
	if err != nil {
		return nil, err
	}
	info, err := reader.Stat()
	if err != nil {
		return nil, errors.Join(err, reader.Close())
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	f := &file{number: number, reader: reader}
	f.size.Store(uint64(info.Size()))
	s.byNumber[number], s.newest = f, max(s.newest, number)
	return f, nil
}

// addMissing adds a file that rows refer to, but that does not exist.
func (s *files) addMissing(number uint64) *file {
	s.mu.Lock()
	defer s.mu.Unlock()
	f := &file{number: number}
	s.byNumber[number], s.newest = f, max(s.newest, number)
	return f
}

// create adds a file, which survives a power loss, and opens it for writing.
func (s *files) create() (_ *file, writer vfs.File, err error) {
	s.mu.Lock()
	number, spare := s.newest+1, (*file)(nil)
	if n := len(s.spares); n > 0 {
		spare, s.spares = s.spares[n-1], s.spares[:n-1]
	}
	s.mu.Unlock()
	if spare != nil {
		if err := s.fs.Rename(s.path(spare.number), s.path(number)); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return nil, nil, err
		}
	}
	writer, err = s.fs.OpenReadWrite(s.path(number), vfs.WriteCategoryUnspecified)
	if err != nil {
		return nil, nil, err
	}
	var f *file
	err = s.syncDirectory()
	if err == nil {
		f, err = s.add(number)
	}
	if err != nil {
		return nil, nil, errors.Join(err, writer.Close())
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.epoch++
	f.born = s.epoch
	return f, writer, nil
}

func (s *files) syncDirectory() error {
	dir, err := s.fs.OpenDir(s.dir)
	if err != nil {
		return err
	}
	return errors.Join(dir.Sync(), dir.Close())
}

// inUse returns the files that are not retired, oldest first.
func (s *files) inUse() []*file {
	s.mu.Lock()
	defer s.mu.Unlock()
	all := slices.SortedFunc(maps.Values(s.byNumber), func(a, b *file) int { return cmp.Compare(a.number, b.number) })
	return slices.DeleteFunc(all, func(f *file) bool { return f.retired > 0 })
}

// bytes returns the size of all files.
func (s *files) bytes() (total uint64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, f := range s.byNumber {
		total += f.size.Load()
	}
	for _, f := range s.spares {
		total += f.size.Load()
	}
	return total
}

// retire records that no row refers to a file anymore.
func (s *files) retire(f *file) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.epoch++
	f.retired = s.epoch
}

// release deletes the retired files that no reader needs, except for some spares. It reports
// whether a retired file remains.
func (s *files) release(spares int) (remains bool, err error) {
	s.mu.Lock()
	if err := s.checkPins(); err != nil {
		s.mu.Unlock()
		return false, err
	}
	for _, f := range s.byNumber {
		switch {
		case f.retired == 0:
		case s.needed(f):
			remains = true
		default:
			delete(s.byNumber, f.number)
			err = errors.Join(err, f.close())
			s.spares = append(s.spares, f)
		}
	}
	var unused []*file
	s.spares = slices.DeleteFunc(s.spares, func(f *file) bool {
		if f.number > s.purged && spares > 0 && f.sound() {
			spares--
			return false
		}
		unused = append(unused, f)
		return true
	})
	s.mu.Unlock()
	for _, f := range unused {
		_ = s.fs.Remove(s.path(f.number)) // or else the next start removes it
	}
	return remains, err
}

func (s *files) close() (err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, f := range s.byNumber {
		err = errors.Join(err, f.close())
	}
	clear(s.byNumber)
	return err
}
