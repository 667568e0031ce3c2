package backups

import (
	"sync"
	"time"

	"github.com/ringmaster/ringmaster/messages"
)

// tallyInterval is the least time between two messages, so that small backups have none.
const tallyInterval = 5 * time.Second

// Tally reports the progress of a pass over the partitions of a backup. It is safe for concurrent use.
type Tally struct {
	say   func(format string, args ...any)
	verb  string
	total int

	mu   sync.Mutex
	done int
	last time.Time
}

// NewTally starts a pass over a number of parts. Its messages begin with verb.
func NewTally(say func(format string, args ...any), verb string, total int) *Tally {
	return &Tally{say: say, verb: verb, total: total, last: time.Now()}
}

// Add counts a finished part.
func (t *Tally) Add() {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.done++
	if time.Since(t.last) >= tallyInterval {
		t.last = time.Now()
		t.say("%s %d%% of the partitions", t.verb, 100*t.done/t.total)
	}
}

// Source repeats backup.Source, whose package imports this one.
type Source interface {
	Manifest() *messages.BackupManifest
	Chunks(partition uint64, visit func(*messages.BackupChunk) error) error
}

// Verifying returns a source that reports the progress of its verification.
func Verifying(s Source, say func(format string, args ...any)) Source {
	return talliedSource{s, NewTally(say, "verified", int(s.Manifest().GetTable().GetPartitionCount())+1)}
}

type talliedSource struct {
	Source
	tally *Tally
}

// Chunks implements Source.
func (s talliedSource) Chunks(partition uint64, visit func(*messages.BackupChunk) error) error {
	err := s.Source.Chunks(partition, visit)
	if err == nil {
		s.tally.Add()
	}
	return err
}
