package timeline

import (
	"encoding/json"
	"errors"
	"io/fs"
	"log/slog"
	"os"
	"slices"
	"sync"
	"time"

	"github.com/ringmaster/ringmaster/internal/files"
)

// Change is what happened to a node, or to the link to it.
type Change string

// The changes that a journal records.
const (
	Started  Change = "started"
	Stopped  Change = "stopped"
	LinkDown Change = "link-down"
	LinkUp   Change = "link-up"
)

// Observation is a change that one node saw, of itself or of another node.
type Observation struct {
	Time   time.Time `json:"time"`
	Change Change    `json:"change"`
	// Node is the name of the node concerned.
	Node string `json:"node"`
	// Boot counts the node's starts, and Version is its program's. Only Started has them.
	Boot    uint64 `json:"boot,omitempty"`
	Version string `json:"version,omitempty"`
}

// observationsMax limits a journal, to about 100 KB.
const observationsMax = 1000

// Journal keeps the newest observations of one node. Its methods are safe for concurrent use.
// The zero value is empty and has no file.
type Journal struct {
	mu     sync.Mutex
	file   string
	logger *slog.Logger
	list   []Observation
	// added counts the observations of this process, saved those that the file has.
	added, saved uint64
	closed       bool
	saving       sync.WaitGroup
}

// Load reads the journal from a file, and saves it there from now on. The history is not worth
// stopping a node for, so problems with the file only go to the log.
func (j *Journal) Load(file string, logger *slog.Logger) {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.file, j.logger, j.saved = file, logger, j.added
	text, err := os.ReadFile(file)
	if err == nil {
		err = json.Unmarshal(text, &j.list)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		j.list = nil
		logger.Warn("cannot read the history of nodes; starting a new one", "file", file, "error", err)
	}
}

// Add records an observation, unless it repeats the known state of a link. It does not wait
// for the disk.
func (j *Journal) Add(o Observation) {
	j.mu.Lock()
	defer j.mu.Unlock()
	if j.closed || o.Change == j.link(o.Node) {
		return
	}
	o.Time = o.Time.UTC().Truncate(time.Millisecond)
	j.list = append(j.list[max(0, len(j.list)+1-observationsMax):], o)
	if j.file != "" && j.saved == j.added {
		j.saving.Go(j.save)
	}
	j.added++
}

// link returns the last known state of the link to a node.
func (j *Journal) link(node string) Change {
	for _, o := range slices.Backward(j.list) {
		if o.Node == node && (o.Change == LinkDown || o.Change == LinkUp) {
			return o.Change
		}
	}
	return LinkUp
}

// save writes the file until it has all observations.
func (j *Journal) save() {
	j.mu.Lock()
	defer j.mu.Unlock()
	for j.saved != j.added {
		list := slices.Clone(j.list)
		added := j.added
		j.mu.Unlock()
		text, err := json.Marshal(list)
		if err == nil {
			err = files.Replace(j.file, text, 0o600)
		}
		if err != nil {
			j.logger.Warn("cannot save the history of nodes", "file", j.file, "error", err)
		}
		j.mu.Lock()
		j.saved = added
	}
}

// List returns the observations, oldest first.
func (j *Journal) List() []Observation {
	j.mu.Lock()
	defer j.mu.Unlock()
	return slices.Clone(j.list)
}

// LastLoss returns the peer to which this node most recently lost its link; empty: none.
func (j *Journal) LastLoss() (node string, at time.Time) {
	j.mu.Lock()
	defer j.mu.Unlock()
	for _, o := range slices.Backward(j.list) {
		if o.Change == LinkDown {
			return o.Node, o.Time
		}
	}
	return "", time.Time{}
}

// Revision grows with each observation.
func (j *Journal) Revision() uint64 {
	j.mu.Lock()
	defer j.mu.Unlock()
	return j.added
}

// Close waits until the file is complete. The journal ignores later observations: a node that
// stops loses all its links, which says nothing about the other nodes.
func (j *Journal) Close() {
	j.mu.Lock()
	j.closed = true
	j.mu.Unlock()
	j.saving.Wait()
}
