package status

import (
	"fmt"

	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/english"
)

// Log is a log that drops lines rather than delay the node.
type Log interface {
	// Dropped counts all dropped lines, and those that the log itself does not mention yet.
	Dropped() (total, unreported uint64)
}

// DroppedLines counts the lines that the node's log and its audit log have lost.
func (r *Reader) DroppedLines() (node, audit uint64) {
	node, _ = r.cfg.Log.Dropped()
	audit, _ = r.cfg.AuditLog.Dropped()
	return node, audit
}

// logAlerts reports the loss of lines until the log can do that itself.
func logAlerts(node, name string, log Log) []apitypes.Alert {
	_, unreported := log.Dropped()
	if unreported == 0 {
		return nil
	}
	return []apitypes.Alert{{
		Name:    "log_dropping",
		Message: fmt.Sprintf("%s has dropped %s of its %s, which is too slow or fails", node, english.Count(int(unreported), "line"), name),
		Fix:     "check the collector or the disk of that log; if the reader of its pipe can't return, restart the node",
	}}
}
