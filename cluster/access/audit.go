package access

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"
	"unicode/utf8"

	"github.com/ringmaster/ringmaster/internal/logqueue"
)

// rejectionsMax limits the rejections that the audit log records per second. An attacker must
// not fill the disk.
const rejectionsMax = 10

// newestMax is the number of administrative actions that a log returns, and newestBytes limits
// the part of its file that it reads for them.
const (
	newestMax   = 1000
	newestBytes = 512 << 10
)

// textMax limits the values that clients choose.
const textMax = 256

// entryBytes is about the most memory that an entry takes.
const entryBytes = 4 * textMax

// Results in the audit log.
const (
	ResultOK     = "ok"
	ResultFailed = "failed"
	// ResultRejected: the caller has no valid credentials or lacks a permission.
	ResultRejected = "rejected"
)

// Entry is a line of the audit log.
type Entry struct {
	Time time.Time `json:"time"`
	// Identity is the name of the caller; empty: unknown.
	Identity string `json:"identity"`
	// Address is where the request came from.
	Address string `json:"address"`
	Action  string `json:"action"`
	// Target is what the action concerned, such as the name of a node.
	Target string `json:"target,omitempty"`
	Result string `json:"result"`
	// Cause is the reason for a rejection or failure.
	Cause string `json:"cause,omitempty"`
	// Repair is the ID of the action's repair, if any. Actors is then the number of its actors in this entry.
	Repair string `json:"repair,omitempty"`
	Actors int    `json:"actors,omitempty"`
	// Operation is an ID that the entries of one action at several nodes share, such as those of a backup.
	Operation string `json:"operation,omitempty"`
	// Omitted counts the rejections before this entry that were not recorded.
	Omitted int `json:"omitted,omitempty"`
}

// AuditLog records administrative actions and rejected requests, one JSON object per line. Its
// methods are safe for concurrent use. A nil log records nothing.
type AuditLog struct {
	name   string
	logger *slog.Logger
	// Entries pass through a queue, because the file may be a pipe, or on a disk that hangs.
	queue *logqueue.Queue
	file  atomic.Pointer[os.File]
	// failing means that the last write failed. It belongs to the queue.
	failing bool

	mu sync.Mutex
	// second is when the current second began; rejected counts its rejections.
	at                time.Time
	rejected, omitted int
	// newest are the newest administrative actions, oldest first.
	newest   []Entry
	revision uint64
}

// OpenAuditLog appends to a file, which it creates if it does not exist. With name "", entries
// go to the logger.
func OpenAuditLog(name string, logger *slog.Logger) (*AuditLog, error) {
	a := &AuditLog{name: name, logger: logger}
	a.queue = logqueue.New(a.reportDrops)
	if err := a.Reopen(); err != nil || name == "" {
		return a, err
	}
	return a, a.readNewest()
}

// readNewest reads the end of the file.
func (a *AuditLog) readNewest() error {
	file, err := os.Open(a.name)
	if err != nil {
		return fmt.Errorf("audit log: %w", err)
	}
	defer file.Close()
	info, err := file.Stat()
	if err != nil {
		return fmt.Errorf("audit log: %w", err)
	}
	text := make([]byte, min(info.Size(), newestBytes))
	if _, err := file.ReadAt(text, info.Size()-int64(len(text))); err != nil && !errors.Is(err, io.EOF) {
		return fmt.Errorf("audit log: %w", err)
	}
	for line := range bytes.Lines(text) {
		var e Entry
		if json.Unmarshal(line, &e) == nil { // the first line may be incomplete
			a.remember(e)
		}
	}
	return nil
}

// remember adds an entry to the newest. Rejections are only in the file: a client could replace
// all others with them.
func (a *AuditLog) remember(e Entry) {
	if e.Result == ResultRejected {
		return
	}
	if len(a.newest) == newestMax {
		a.newest = slices.Delete(a.newest, 0, 1)
	}
	a.newest = append(a.newest, e)
	a.revision++
}

// Revision grows with each administrative action.
func (a *AuditLog) Revision() uint64 {
	if a == nil {
		return 0
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.revision
}

// Newest returns the newest administrative actions since a time, oldest first, at most 1,000.
func (a *AuditLog) Newest(since time.Time) []Entry {
	if a == nil {
		return nil
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(a.newest), func(e Entry) bool { return e.Time.Before(since) })
}

// Reopen opens the file again, after a tool has moved it.
func (a *AuditLog) Reopen() error {
	if a == nil || a.name == "" {
		return nil
	}
	file, err := openForAppending(a.name)
	if err != nil {
		return fmt.Errorf("audit log: %w", err)
	}
	if old := a.file.Swap(file); old != nil {
		_ = old.Close() // it has no buffer
	}
	return nil
}

// openForAppending never waits for the reader of a named pipe. It becomes one itself, so that entries stay in the pipe
// while the real reader is away.
func openForAppending(name string) (*os.File, error) {
	mode := os.O_WRONLY
	path, _ := filepath.EvalSymlinks(name) // fails for /dev/stdout if that is a pipe without a name
	if info, err := os.Stat(path); err == nil && info.Mode()&os.ModeNamedPipe != 0 {
		mode = os.O_RDWR
	}
	return os.OpenFile(name, mode|os.O_APPEND|os.O_CREATE, 0o600)
}

// Close waits up to two seconds for queued entries, and closes the file.
func (a *AuditLog) Close() error {
	if a == nil || a.file.Load() == nil {
		return nil
	}
	a.queue.Flush()
	return a.file.Load().Close()
}

// Dropped counts the entries that the file did not take, and those of them that it does not mention yet.
func (a *AuditLog) Dropped() (total, unreported uint64) {
	if a == nil {
		return 0, 0
	}
	return a.queue.Dropped()
}

// Record writes an entry. A failure goes to the node's log; the action has happened anyway.
func (a *AuditLog) Record(e Entry) {
	if a == nil {
		return
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	if e.Time.IsZero() {
		e.Time = time.Now()
	}
	e.Time = e.Time.UTC()
	if e.Result == ResultRejected {
		if e.Time.Sub(a.at) >= time.Second {
			a.at, a.rejected = e.Time, 0
		}
		a.rejected++
		if a.rejected > rejectionsMax {
			a.omitted++
			return
		}
		e.Omitted, a.omitted = a.omitted, 0
	}
	for _, text := range []*string{&e.Identity, &e.Address, &e.Action, &e.Target, &e.Cause, &e.Operation} {
		*text = short(*text)
	}
	a.remember(e)
	switch {
	case e.Result == ResultRejected:
		a.logger.Warn("request rejected",
			"identity", e.Identity, "address", e.Address, "action", e.Action, "target", e.Target, "cause", e.Cause)
	case a.name == "":
		a.logger.Info("administrative action",
			"identity", e.Identity, "address", e.Address, "action", e.Action, "target", e.Target, "result", e.Result)
	}
	if a.name != "" {
		a.queue.Add(entryBytes, func() error { return a.write(e) })
	}
}

func (a *AuditLog) write(e Entry) error {
	file := a.file.Load()
	err := json.NewEncoder(file).Encode(e) // escapes line breaks
	if err != nil && file != a.file.Load() {
		return a.write(e) // Reopen has replaced the file
	}
	if err != nil && !a.failing {
		a.logger.Error("cannot write the audit log", "file", a.name, "error", err)
	}
	a.failing = err != nil
	return err
}

func (a *AuditLog) reportDrops(count uint64) error {
	return a.write(Entry{
		Time: time.Now().UTC(), Action: "write audit log", Result: ResultFailed,
		Cause: fmt.Sprintf("the file was too slow or failed; dropped entries: %d", count),
	})
}

// short cuts a text at the limit, between two characters. It returns a copy, because a short text can be part of a long URL.
func short(text string) string {
	if len(text) <= textMax {
		return strings.Clone(text)
	}
	at := textMax
	for at > 0 && !utf8.RuneStart(text[at]) {
		at--
	}
	return strings.ToValidUTF8(text[:at], "?") + "..."
}
