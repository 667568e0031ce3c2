package devcmd

import (
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"sync"
	"time"

	"github.com/ringmaster/ringmaster/cmd/internal/exit"
	"github.com/ringmaster/ringmaster/internal/files"
)

// stateFile is in the data directory, beside the directories of the nodes.
const stateFile = "dev.json"

// state is what the command stores with the data.
type state struct {
	ClockOffset time.Duration `json:"clock_offset_ns,omitempty"`
	// Loading is set from before the first start until --from and --seed have succeeded.
	Loading bool `json:"loading,omitempty"`
	// From is the backup that was restored, and Seeded is set once a seed was loaded.
	From   string `json:"from,omitempty"`
	Seeded bool   `json:"seeded,omitempty"`

	mu sync.Mutex
	// file is empty for a cluster in memory, and stored is its content.
	file, stored string
}

// openState reads the state, and decides whether this start loads data. It writes nothing.
func (d *dev) openState(hasData bool) error {
	s := &state{stored: "{}"}
	if d.Dir != "" {
		s.file = filepath.Join(d.Dir, stateFile)
		text, err := os.ReadFile(s.file)
		if err == nil {
			s.stored = string(text)
			if hasData { // otherwise the user has deleted the data that the file describes
				err = json.Unmarshal(text, s)
			}
		}
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return exit.Errorf(exit.Usage, "--data-dir: read %s: %w", s.file, err)
		}
	}
	// A start without the flags ends an unfinished load, so that a later seed cannot overwrite the user's work.
	s.Loading = (!hasData || s.Loading) && (d.seed != "" || d.from != "")
	d.state = s
	if d.from != "" && d.from != s.From && (!s.Loading || s.From != "") {
		return exit.Errorf(exit.Usage, "--from needs a new cluster, but %s has other data; use another --data-dir", d.Dir)
	}
	if s.Loading && d.seed != "" {
		if _, err := os.Stat(d.seed); err != nil {
			return exit.Errorf(exit.Usage, "--seed: %w", err)
		}
	}
	return nil
}

// update changes the state, and stores it.
func (s *state) update(change func()) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	change()
	text, err := json.Marshal(s)
	if err != nil || s.file == "" || string(text) == s.stored {
		return err
	}
	if err := files.Replace(s.file, text, 0o600); err != nil {
		return err
	}
	s.stored = string(text)
	return nil
}

func (s *state) save() error { return s.update(func() {}) }

func (s *state) setClockOffset(offset time.Duration) error {
	return s.update(func() { s.ClockOffset = offset })
}
