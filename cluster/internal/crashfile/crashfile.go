// Package crashfile keeps the evidence of package crashes in a node's data directory:
//
//	running  exists while the node runs; has the machine's boot and the slots of the running work
//	report   gets Go's report of a panic or fatal error
//	records  has the crash records
//
// The files must outlive only the process, so nothing is synced, and missing or damaged files count as
// empty. No failure here stops a node.
package crashfile

import (
	"context"
	"errors"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"runtime/pprof"
	"sync"
	"sync/atomic"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/internal/crashes"
	"github.com/ringmaster/ringmaster/messages"
)

const (
	// subdirectory is within the data directory.
	subdirectory = "crashes"

	runningFile, reportFile, recordsFile = "running", "report", "records"
)

// Files implements crashes.Recorder.
type Files struct {
	// dir is empty if nothing is stored.
	dir    string
	logger *slog.Logger
	slots  slots

	// pending are the records that wait to be written. writing serializes the writes, and guards closed.
	pending atomic.Pointer[messages.CrashRecords]
	writing sync.Mutex
	closed  bool
}

// Open returns the files of a data directory that the caller has locked, and a guard that continues from
// the previous process. With an empty dataDir, nothing is stored. It sets cfg.Recorder.
func Open(dataDir string, cfg crashes.Config) (*Files, *crashes.Guard) {
	f := &Files{logger: cfg.Logger}
	cfg.Recorder = f
	guard := crashes.New(cfg)
	if dataDir == "" {
		return f, guard
	}
	f.dir = filepath.Join(dataDir, subdirectory)
	machine := readMachine()
	saved, death := f.readRecords(), f.readDeath(machine)
	if err := f.create(machine); err != nil {
		f.logger.Warn("cannot record crashes; work that crashes this node may not be found", "error", err)
	}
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
func (f *Files) readDeath(now machine) *crashes.Death {
	data, _ := os.ReadFile(f.path(runningFile))
	before, d := decodeSlots(data)
	if d == nil {
		return nil
	}
	d.Cause, d.Label = readReport(f.path(reportFile))
	switch {
	case before.boot == now.boot:
	case d.Cause == "":
		return nil
	default:
		d.Running, d.AliveAt = nil, 0 // the disk may have got an older version of the slots
	}
	if d.Cause == "" && now.memoryKills > before.memoryKills {
		d.Cause = "the process was killed, probably for lack of memory"
	}
	return d
}

func (f *Files) create(m machine) error {
	if err := os.MkdirAll(f.dir, 0o700); err != nil {
		return err
	}
	return errors.Join(captureReport(f), f.slots.create(f.path(runningFile), m))
}

// Close notes that the node has stopped. It accepts nil.
func (f *Files) Close() {
	if f == nil || f.dir == "" {
		return
	}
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
	name := f.path(recordsFile)
	data, err := proto.Marshal(records)
	if err == nil {
		err = os.WriteFile(name+".new", data, 0o600)
	}
	if err == nil {
		err = os.Rename(name+".new", name)
	}
	if err != nil {
		f.logger.Warn("cannot store the crash records; held work may run again after a restart", "error", err)
	}
}
