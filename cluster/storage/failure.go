package storage

import (
	"errors"
	"fmt"
	"log/slog"
	"sync/atomic"

	"github.com/cockroachdb/pebble/v2"

	"github.com/ringmaster/ringmaster/cluster/storage/internal/valuelog"
)

// failure records the first failure of a store, which is final: from then on nothing is
// acknowledged, and breaker keeps the disk unchanged.
//
// The breaker does not see Pebble's own fatal errors: in an impossible state Pebble ends
// the process (Logger.Fatalf) or panics. Both are redirected here, so that the node can
// report the failure and stop on its own. Pebble's state is unknown after that, and its
// locks may stay locked, so such a store is neither read nor closed.
type failure struct {
	fs     FS
	dir    string
	log    *slog.Logger
	report func(error)

	first atomic.Pointer[Error]
	// serving is set after Open has returned, when a failure is reported to OnFatal.
	serving atomic.Bool
	// stuck is set if Pebble stopped in the middle of an operation and cannot be closed.
	stuck atomic.Bool
}

// err returns the failure, or nil.
func (f *failure) err() error {
	if e := f.first.Load(); e != nil {
		return e
	}
	return nil
}

// fail records a failure, reports it if it is the first, and returns the first.
func (f *failure) fail(what string, err error) error {
	e := explain(f.fs, f.dir, what, err)
	if !f.first.CompareAndSwap(nil, e) {
		return f.first.Load()
	}
	if f.serving.Load() {
		f.log.Error("store failed; the node must stop", "dir", f.dir, "error", e)
		if f.report != nil {
			f.report(e)
		}
	}
	return e
}

// violated ends the store because an invariant is broken; see [valuelog.Violation].
//
// Replicas panic instead, and their supervisor restarts them from the store. Nothing can restart the store within the
// process, and a panic would leave waiting writes unanswered. So a violation takes the path of a failed disk. Callers
// test the condition themselves, so that the arguments cost no allocation while the invariant holds.
func (f *failure) violated(format string, args ...any) error {
	return f.fail("commit writes", valuelog.Violation(format, args...))
}

// caught converts a recovered panic to the failure.
func (f *failure) caught(recovered any) error {
	err, ok := recovered.(error)
	if !ok {
		err = fmt.Errorf("%v", recovered)
	}
	return f.halt(err)
}

// halt records a failure inside Pebble.
func (f *failure) halt(err error) error {
	f.stuck.Store(true)
	return f.fail("the storage engine stopped", err)
}

// halted returns the failure if Pebble's answers can no longer be trusted, else nil.
func (f *failure) halted() error {
	if f.stuck.Load() {
		return f.err()
	}
	return nil
}

// guard is deferred around every call to Pebble.
func (f *failure) guard(err *error) {
	if r := recover(); r != nil {
		*err = f.caught(r)
	}
}

// listener returns the handlers for Pebble's background events. It reports the paths of damaged tables to damaged.
func (f *failure) listener(damaged func(path string)) *pebble.EventListener {
	return &pebble.EventListener{
		BackgroundError: func(err error) {
			if !errors.Is(err, pebble.ErrCancelledCompaction) && pebble.ExtractDataCorruptionInfo(err) == nil {
				_ = f.fail("background task failed", err)
			}
		},
		DataCorruption: func(info pebble.DataCorruptionInfo) { damaged(info.Path) },
		WriteStallBegin: func(info pebble.WriteStallBeginInfo) {
			f.log.Warn("write stall", "dir", f.dir, "reason", info.Reason)
		},
	}
}

// slow reports a slow disk operation.
func (f *failure) slow(info pebble.DiskSlowInfo) {
	f.log.Warn("slow disk operation", "dir", f.dir, "file", info.Path,
		"operation", info.OpType.String(), "duration", info.Duration)
}
