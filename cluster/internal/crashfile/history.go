package crashfile

import (
	"encoding/json"
	"os"
	"time"
)

// historyMax limits the crashes that a node remembers.
const historyMax = 100

// Crash is a process that ended without stopping its node.
type Crash struct {
	// Restarted is when the next process started.
	Restarted time.Time
	// Cause is empty if the process exited or was killed for an unknown reason.
	Cause string
}

// History returns the node's crashes since its last orderly stop, oldest first. The caller must not change them.
func (f *Files) History() []Crash { return f.history }

// extendHistory adds a crash to the stored ones.
func (f *Files) extendHistory(c Crash) {
	data, _ := os.ReadFile(f.path(historyFile))
	if json.Unmarshal(data, &f.history) != nil {
		f.history = nil
	}
	f.history = append(f.history, c)
	f.history = f.history[max(len(f.history)-historyMax, 0):]
}
