// Package importer sends the rows of a file to their actors, each at most once, however often it is
// interrupted and run again.
//
// It numbers the commands itself, and commits each number to a journal before it sends the command.
// Results are committed before a low-water mark lets the cluster forget them. After a crash, it asks
// for the outcome of each number without a result, which also fences those that have not run. If
// the cluster has forgotten one, the row is in doubt, and the import stops.
//
// Sessions cost the cluster a row for each partition. Idempotency keys would cost one for each
// command, and could not tell a forgotten command from a new one.
//
// One goroutine owns all state. Each pass of its loop commits the results that have arrived and the
// numbers of the next commands with one sync. Rows of one actor are sent one after the other.
package importer

import (
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/messages"
)

// Cluster is the part of client.Client that an import uses.
type Cluster interface {
	Cluster() (id string, partitions uint32)
	Go(call *messages.Call, done func(*messages.Reply))
	GoFirst(call *messages.Call, done func(*messages.Reply))
}

// A Row is the unit of an import. It has a problem or a command.
type Row struct {
	Line  int64
	Actor actors.ActorID
	// Problem is the reason why the row cannot be sent.
	Problem string
	// Method and Payload are the row's command.
	Method  string
	Payload []byte
	// Finish runs further steps after the command took effect; see [Config.Steps]. It is repeated after
	// an interruption. It returns the outcome that the row counts for, or why the row is bad, or an
	// error that stops the import.
	Finish func(ctx context.Context, reply []byte) (outcome, problem string, err error)
	// Digest identifies what Finish writes.
	Digest uint64
	// Bytes is the size of the row in memory.
	Bytes int
	// WriteBad writes the row to the file of bad rows.
	WriteBad func(w io.Writer, reason string) error
	// Release frees the row's resources. It may be nil.
	Release func()
}

// Applied is the outcome of a command that took effect, and Valid of a command that a dry run did not send.
const (
	Applied = "applied"
	Valid   = "valid"
)

// DoubtPolicy says what happens to rows whose outcome the cluster has forgotten.
type DoubtPolicy string

// Stop names the rows, Skip treats them as bad rows, and Retry sends them again.
const (
	Stop  DoubtPolicy = "stop"
	Skip  DoubtPolicy = "skip"
	Retry DoubtPolicy = "retry"
)

// Config describes an import.
type Config struct {
	Cluster Cluster
	Journal *Journal
	// Next returns the next row or io.EOF. It runs on a goroutine of its own, which Run does not wait for.
	Next func() (Row, error)
	// Name distinguishes imports that start with the same rows.
	Name string
	// Concurrency limits the rows in flight, and so those that can be in doubt.
	Concurrency int
	InDoubt     DoubtPolicy
	// Steps means that the rows have a Finish function.
	Steps bool
	// DryRun sends no commands. It calls Finish without a reply.
	DryRun bool
	// BadHeader starts the file of bad rows, and BadFile chooses its name.
	BadHeader []byte
	BadFile   func() string
	// OnBad gets the bad rows in the order of the file. OnProgress gets the state several times a second.
	OnBad      func(Finding)
	OnProgress func(*Progress)
	// Now is the wall clock.
	Now func() time.Time
}

// A Finding is a row that needs attention.
type Finding struct {
	Line   int64  `json:"line"`
	Kind   string `json:"kind,omitempty"`
	Key    string `json:"key,omitempty"`
	Reason string `json:"reason,omitempty"`
}

// The errors of an import that must not continue as it is.
var (
	// ErrChanged means that the rows differ from the rows that the journal describes.
	ErrChanged = errors.New("the rows differ from those that were imported")
	// ErrClaimed means that an import with another journal has sent the same rows to the cluster.
	ErrClaimed = errors.New("another import has sent these rows")
	// ErrInDoubt means that the cluster no longer knows whether some rows were applied.
	ErrInDoubt = errors.New("the cluster no longer knows whether some rows were applied")
)

// journalError reports that the journal could not be written.
func journalError(err error) error { return fmt.Errorf("cannot record the progress: %w", err) }

// Run imports the rows that the journal has no result for. When ctx ends, it waits for the rows in
// flight. It returns the rows whose outcome is unknown; the journal has all other results.
func Run(ctx context.Context, cfg Config) (unknown []Finding, err error) {
	r := newRun(ctx, cfg)
	defer r.close()
	err = r.resume(ctx)
	if err == nil {
		err = r.loop(ctx)
	}
	return r.unknown(), err
}
