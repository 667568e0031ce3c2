package importer

import (
	"bufio"
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"io/fs"
	"math/rand/v2"
	"net/url"
	"os"
	"path/filepath"
	"strings"

	"github.com/ringmaster/ringmaster/internal/files"
)

const (
	// format is the version of the records.
	format = 1
	// rules is the current value of [Progress.Rules].
	rules = 1
	// growthMax is how many bytes are appended before the file is replaced by a snapshot.
	growthMax = 4 << 20
	extension = ".journal"
)

// A Journal stores the progress of an import, so that the import can continue after a crash. It belongs to the
// import of one file, by one target, into one cluster. It is not safe for concurrent use. After an error, it can
// only be closed.
//
// A journal is a write-ahead log: a line with a checksum for each [JournalRecord], synced before Commit
// returns. So only its last line can be incomplete, and nothing was sent on the strength of that line. A
// second file collects the bad rows until the import ends.
type Journal struct {
	// State is the state after the last record. Callers must not change it.
	State JournalState
	// Path is the journal's file; empty for a journal that stores nothing.
	Path string

	// prefix starts the names of the target's journals for all clusters.
	prefix   string
	unlock   func()
	file     *os.File
	appended int
	badFile  *os.File
	bad      *bufio.Writer
	badDirty bool
}

// DiscardJournal returns a journal that stores nothing, for a dry run.
func DiscardJournal() *Journal { return &Journal{State: newState(), unlock: func() {}} }

// OpenJournal opens or creates a journal in a directory. target says what the rows are sent to. The error
// is [files.ErrLocked] while another import of the target uses the directory.
func OpenJournal(dir, target, clusterID string) (_ *Journal, err error) {
	if err := files.MakeDir(dir); err != nil {
		return nil, err
	}
	j := &Journal{prefix: prefixOf(target), Path: pathOf(dir, target, clusterID)}
	j.unlock, err = files.TryLock(filepath.Join(dir, url.QueryEscape(target)+".lock"))
	if err != nil {
		return nil, err
	}
	j.State, err = read(j.Path)
	if errors.Is(err, fs.ErrNotExist) {
		j.State.Owner = rand.Uint32()
		err = nil
	}
	if err == nil {
		err = j.dropUncommittedBadRows()
	}
	if err == nil {
		err = j.publish()
	}
	if err == nil {
		err = j.compact() // also removes an incomplete line
	}
	if err != nil {
		j.Close()
		return nil, err
	}
	return j, nil
}

// ReadJournal returns the state of a journal without opening it for an import.
func ReadJournal(dir, target, clusterID string) (JournalState, error) {
	return read(pathOf(dir, target, clusterID))
}

func prefixOf(target string) string { return url.QueryEscape(target) + "@" }

func pathOf(dir, target, clusterID string) string {
	return filepath.Join(dir, prefixOf(target)+url.QueryEscape(clusterID)+extension)
}

// Close releases the journal.
func (j *Journal) Close() {
	j.file.Close()
	j.badFile.Close()
	j.unlock()
}

// OtherCluster returns the path of a journal by which the same import has changed another cluster;
// empty if there is none.
func (j *Journal) OtherCluster() (string, error) {
	entries, err := os.ReadDir(filepath.Dir(j.Path))
	for _, entry := range entries {
		if name := entry.Name(); name != filepath.Base(j.Path) && strings.HasPrefix(name, j.prefix) && strings.HasSuffix(name, extension) {
			path := filepath.Join(filepath.Dir(j.Path), name)
			if state, err := read(path); err != nil || state.HasEffects() {
				return path, err
			}
		}
	}
	return "", err
}

// Reset starts the import over. claimed becomes [Progress.Claimed].
func (j *Journal) Reset(claimed bool) error {
	owner := j.State.Owner
	j.State = newState()
	j.State.Owner, j.State.Claimed, j.State.Rules = owner, claimed, rules
	return j.compact()
}

// Commit stores a record together with the bad rows that were written before. It sets the
// record's BadBytes.
func (j *Journal) Commit(r *JournalRecord) error {
	r.Progress.BadBytes = j.State.BadBytes
	if j.Path == "" {
		j.State.apply(r)
		return nil
	}
	if j.badDirty {
		if err := errors.Join(j.bad.Flush(), j.badFile.Sync()); err != nil {
			return err
		}
		size, err := j.badFile.Seek(0, io.SeekCurrent)
		if err != nil {
			return err
		}
		r.Progress.BadBytes, j.badDirty = size, false
	}
	line, err := encode(r)
	if err != nil {
		return err
	}
	if _, err := j.file.Write(line); err != nil {
		return err
	}
	if err := j.file.Sync(); err != nil {
		return err
	}
	j.State.apply(r)
	j.appended += len(line)
	if j.appended < growthMax && r.Progress.Finished.IsZero() {
		return nil
	}
	if err := j.publish(); err != nil {
		return err
	}
	return j.compact()
}

// BadRows returns the writer for the next bad row. header starts their file. The commit of a
// finished import moves that file to [Progress.BadFile].
func (j *Journal) BadRows(header []byte) (io.Writer, error) {
	if j.Path == "" {
		return io.Discard, nil
	}
	j.badDirty = true
	if j.badFile != nil {
		return j.bad, nil
	}
	if j.State.BadBytes == 0 {
		if err := files.Replace(j.badPath(), header, 0o600); err != nil {
			return nil, err
		}
	}
	f, err := os.OpenFile(j.badPath(), os.O_WRONLY, 0)
	if err != nil {
		return nil, err
	}
	j.badFile = f
	j.bad = bufio.NewWriter(f)
	_, err = f.Seek(0, io.SeekEnd)
	return j.bad, err
}

func (j *Journal) badPath() string { return strings.TrimSuffix(j.Path, extension) + ".bad" }

// dropUncommittedBadRows removes the rows whose results were lost. They may succeed this time.
func (j *Journal) dropUncommittedBadRows() error {
	err := os.Truncate(j.badPath(), j.State.BadBytes)
	if errors.Is(err, fs.ErrNotExist) { // there are none, or they were published before a crash
		j.State.BadBytes, err = 0, nil
	}
	return err
}

// publish moves the bad rows of a finished import to their file.
func (j *Journal) publish() error {
	if j.State.Finished.IsZero() || j.State.BadBytes == 0 {
		return nil
	}
	j.badFile.Close()
	j.badFile, j.State.BadBytes = nil, 0
	return files.Rename(j.badPath(), filepath.Join(filepath.Dir(j.Path), j.State.BadFile))
}

// compact replaces the file with a snapshot.
func (j *Journal) compact() error {
	line, err := encode(j.State.snapshot())
	if err != nil {
		return err
	}
	j.file.Close()
	if err := files.Replace(j.Path, line, 0o600); err != nil {
		return err
	}
	j.appended = 0
	j.file, err = os.OpenFile(j.Path, os.O_WRONLY|os.O_APPEND, 0)
	return err
}

func encode(r *JournalRecord) ([]byte, error) {
	r.Format = format
	text, err := json.Marshal(r)
	return fmt.Appendf(nil, "%s %s\n", checksum(text), text), err
}

func checksum(text []byte) string { return fmt.Sprintf("%08x", crc32.ChecksumIEEE(text)) }

// read returns the state in a journal's file.
func read(path string) (JournalState, error) {
	state := newState()
	rest, err := os.ReadFile(path)
	if err != nil {
		return state, err
	}
	for number := 1; len(rest) > 0 || number == 1; number++ {
		var line []byte
		line, rest, _ = bytes.Cut(rest, []byte("\n"))
		sum, text, _ := bytes.Cut(line, []byte(" "))
		var r JournalRecord
		switch intact := string(sum) == checksum(text); {
		case !intact && len(rest) == 0 && number > 1:
			// The write of the last line was interrupted. The first line is written atomically.
		case !intact:
			return state, fmt.Errorf("line %d of %s is damaged, so it is unknown which rows were applied", number, path)
		case json.Unmarshal(text, &r) != nil || r.Format != format:
			return state, fmt.Errorf("another version of ringmaster wrote %s; continue with that version", path)
		default:
			state.apply(&r)
		}
	}
	return state, nil
}
