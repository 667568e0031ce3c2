package storage

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"strings"
	"syscall"

	"github.com/cockroachdb/pebble/v2"

	"github.com/ringmaster/ringmaster/cluster/storage/internal/valuelog"
	"github.com/ringmaster/ringmaster/internal/machine"
)

// ErrClosed is the error of a write after the store was closed, or that was waiting when
// it was killed.
var ErrClosed = errors.New("the store is closed")

// Kind classifies an Error. The set is closed.
type Kind uint8

// The kinds of Error.
const (
	// Failed: any other failure of the disk, or a bug in the store.
	Failed Kind = iota
	// InUse: another process uses the directory.
	InUse
	// Unreadable: the directory cannot be created, listed or written.
	Unreadable
	// NotOurs: the path contains data of another program.
	NotOurs
	// Corrupt: the data on disk differs from what was written.
	Corrupt
	// TooNew: a newer version of the program wrote the store.
	TooNew
	// DiskFull: there is no space left.
	DiskFull
)

// Error is the error of Open, OnFatal, Done and reads. It names the problem, the directory and the
// next step.
type Error struct {
	Kind Kind
	// Dir is the store's directory.
	Dir string
	// What is the problem, without the directory.
	What string
	// Next is what an operator can do.
	Next string
	// Err is the cause; nil: there is none beyond What.
	Err error
}

// Error implements error.
func (e *Error) Error() string {
	cause := ""
	if e.Err != nil {
		cause = ": " + e.Err.Error()
	}
	return fmt.Sprintf("store in %s: %s%s; %s", e.Dir, e.What, cause, e.Next)
}

// Unwrap returns the cause.
func (e *Error) Unwrap() error { return e.Err }

const (
	nextRestart = "the node must stop: check the kernel log for disk errors, then restart it; " +
		"acknowledged writes are safe while a majority of replicas is alive"
	nextReplace = "keep this directory: it may have the only copy of some data; only if 'ringmaster status' on another node shows " +
		"that every partition has a master without this node, move the directory away and start with an empty one; " +
		"without other nodes, restore a backup"
	nextReport = "this is a bug in Ringmaster: report this message, then restart the node"
	nextRepair = "the cluster repairs this from other replicas, and 'ringmaster status' shows the progress"
	nextAccess = "make the directory readable and writable for the node's user, or choose another one"
	nextEmpty  = "choose an empty directory, or the data directory of a Ringmaster node"
)

// explain converts a failure to an Error. An Error stays unchanged.
func explain(fsys FS, dir, what string, err error) *Error {
	if known, ok := errors.AsType[*Error](err); ok {
		return known
	}
	e := &Error{Kind: Failed, Dir: dir, What: what, Next: nextRestart, Err: err}
	switch {
	case errors.Is(err, valuelog.ErrInvariant):
		e.Next = nextReport
	case machine.Is(err, syscall.ENOSPC) || machine.Is(err, syscall.EDQUOT):
		e.Kind = DiskFull
		e.What = fmt.Sprintf("the disk is full (%s): %s", freeSpace(fsys, dir), what)
		e.Next = "free space on that file system, then restart the node; no acknowledged write is lost"
	case machine.OutOfDescriptors(err):
		e.Next = nextDescriptors + ", then restart the node; no acknowledged write is lost"
	case pebble.IsCorruptionError(err), torn(err), errors.Is(err, pebble.ErrDBNotPristine): // the last: its format marker is missing
		e.Kind = Corrupt
		e.What = "the store is corrupt: " + what
		e.Next = nextReplace
	case errors.Is(err, fs.ErrPermission) || machine.Is(err, syscall.EROFS):
		e.Kind = Unreadable
		e.Next = nextAccess
	case strings.Contains(err.Error(), "format major version"):
		e.Kind = TooNew
		e.Next = nextNewer
	}
	return e
}

// torn reports whether a file is truncated, or the manifest does not match the tables.
// Pebble marks only some of these errors as corruption.
func torn(err error) bool {
	text := err.Error()
	return errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) ||
		strings.Contains(text, "object size mismatch") || strings.Contains(text, "unknown to the objstorage provider")
}

const nextNewer = "use the program version that wrote it, or a newer one"

func freeSpace(fsys FS, dir string) string {
	usage, err := fsys.GetDiskUsage(dir)
	if err != nil {
		return "free space unknown"
	}
	const mib = 1 << 20
	return fmt.Sprintf("%d MiB of %d MiB free", usage.AvailBytes/mib, usage.TotalBytes/mib)
}
