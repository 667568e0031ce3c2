// Package crashfile keeps the evidence of package crashes in a node's data directory:
//
//	running  exists while the node runs; has the machine's boot and the slots of the running work
//	report   gets Go's report of a panic or fatal error, if the node may capture it
//	records  has the crash records
//	history  lists the crashes since the last orderly stop
//	kills    has the kernel's counts of kills for lack of memory, as the node last saw them
//
// The files must outlive only the process, so nothing is synced, and missing or damaged files count as
// empty. No failure here stops a node.
package crashfile

import (
	"context"
	"encoding/json"
	"errors"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"runtime/pprof"
	"sync"
	"sync/atomic"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/internal/crashes"
	"github.com/ringmaster/ringmaster/internal/files"
	"github.com/ringmaster/ringmaster/internal/machine"
	"github.com/ringmaster/ringmaster/messages"
)

const (
	// subdirectory is within the data directory.
	subdirectory = "crashes"

	runningFile, reportFile, recordsFile = "running", "report", "records"
	historyFile, killsFile               = "history", "kills"
)

// Files implements crashes.Recorder.
type Files struct {
	// dir is empty if nothing is stored.
	dir     string
	logger  *slog.Logger
	slots   slots
	history []Crash

	// following runs followKills until stopFollowing is called.
	following     sync.WaitGroup
	stopFollowing context.CancelFunc

	// pending are the records that wait to be written. writing serializes the writes, and guards closed.
	pending atomic.Pointer[messages.CrashRecords]
	writing sync.Mutex
	closed  bool
}

// Open returns the files of a data directory that the caller has locked, and a guard that continues from
// the previous process. With an empty dataDir, nothing is stored. It sets cfg.Recorder.
// With captures, the files also get Go's crash output, which belongs to the whole process.
func Open(dataDir string, captures bool, cfg crashes.Config) (*Files, *crashes.Guard) {
	f := &Files{logger: cfg.Logger}
	cfg.Recorder = f
	guard := crashes.New(cfg)
	if dataDir == "" {
		return f, guard
	}
	f.dir = filepath.Join(dataDir, subdirectory)
	now := readHost()
	saved := f.readRecords()
	death := f.readDeath(now)
	if death != nil {
		f.extendHistory(Crash{Restarted: time.Now(), Cause: death.Cause})
	}
	if err := f.create(now, captures); err != nil {
		f.logger.Warn("cannot record crashes; work that crashes this node may not be found", "error", err)
	}
	ctx, cancel := context.WithCancel(context.Background())
	f.stopFollowing = cancel
	f.following.Go(func() { f.followKills(ctx, now.kills, machine.CountMemoryKills) })
	guard.Recover(saved, death)
	return f, guard
}

func (f *Files) path(name string) string { return filepath.Join(f.dir, name) }

func (f *Files) readRecords() *messages.CrashRecords {
	records := &messages.CrashRecords{}
	data, err := os.ReadFile(f.path(recordsFile))
	if err == nil {
		err = proto.Unmarshal(data, records)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		f.logger.Warn("cannot read the crash records; starting without them", "error", err)
		return nil
	}
	return records
}

// readDeath returns nil if the previous process stopped its node, or ended with its machine.
func (f *Files) readDeath(now host) *crashes.Death {
	data, _ := os.ReadFile(f.path(runningFile))
	boot, d := decodeSlots(data)
	if d == nil {
		return nil
	}
	d.Cause, d.Label = readReport(f.path(reportFile))
	switch {
	case boot == now.boot:
	case d.Cause == "":
		return nil
	default:
		d.Running, d.AliveAt = nil, 0 // the disk may have got an older version of the slots
	}
	if d.Cause == "" && f.killedForMemory(now.kills) {
		d.Cause = "the process was killed, probably for lack of memory"
	}
	return d
}

func (f *Files) create(m host, captures bool) error {
	if err := os.MkdirAll(f.dir, 0o700); err != nil {
		return err
	}
	return errors.Join(f.createReport(captures), f.slots.create(f.path(runningFile), m),
		f.writeJSON(killsFile, m.kills), f.writeJSON(historyFile, f.history))
}

func (f *Files) writeJSON(name string, value any) error {
	data, err := json.Marshal(value)
	if err != nil {
		return err
	}
	return f.replace(name, data)
}

// replace writes a file so that a crash leaves either its old or its new content.
func (f *Files) replace(name string, data []byte) error {
	path := f.path(name)
	if err := os.WriteFile(path+".new", data, 0o600); err != nil {
		return err
	}
	return files.Rename(path+".new", path)
}

// Close notes that the node has stopped. It accepts nil.
func (f *Files) Close() {
	if f == nil || f.dir == "" {
		return
	}
	f.stopFollowing()
	f.following.Wait()
	f.Flush()
	f.writing.Lock()
	defer f.writing.Unlock()
	f.closed = true
	releaseReport(f)
	f.slots.close()
	_ = os.Remove(f.path(runningFile)) // otherwise the next process watches its work for a while
}

// Label implements crashes.Recorder.
func (f *Files) Label(label string) {
	ctx := context.Background()
	if label != "" {
		ctx = pprof.WithLabels(ctx, pprof.Labels(labelKey, label))
	}
	pprof.SetGoroutineLabels(ctx)
}

// Write implements crashes.Recorder.
func (f *Files) Write(slot int, work crashes.Running) {
	f.slots.put(headerBytes+slot*slotBytes, work.ID, uint64(work.Began))
}

// Alive implements crashes.Recorder.
func (f *Files) Alive(now int64) { f.slots.put(aliveOffset, uint64(now), 0) }

// Save implements crashes.Recorder.
func (f *Files) Save(records *messages.CrashRecords) {
	if f.dir != "" && f.pending.Swap(records) == nil {
		go f.Flush()
	}
}

// Flush implements crashes.Recorder.
func (f *Files) Flush() {
	f.writing.Lock()
	defer f.writing.Unlock()
	records := f.pending.Swap(nil)
	if records == nil || f.closed {
		return
	}
	data, err := proto.Marshal(records)
	if err == nil {
		err = f.replace(recordsFile, data)
	}
	if err != nil {
		f.logger.Warn("cannot store the crash records; held work may run again after a restart", "error", err)
	}
}
