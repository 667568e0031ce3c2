package apitypes

import "github.com/ringmaster/ringmaster/messages"

// AccessFilePath merges the access file of another node into this node's file, and returns the result unless
// the two files are now the same.
const AccessFilePath = "/v1/access/file"

// Paths of the operations. Bodies are messages of backup.proto and ring.proto, in
// protobuf's binary form (application/proto) or as JSON (application/json). The rows of a
// backup have the format of its files.
const (
	BackupHoldPath    = "/v1/backup/hold"
	BackupReleasePath = "/v1/backup/release"
	BackupRowsPath    = "/v1/backup/rows"
	RestorePath       = "/v1/restore"
	RestoreChunkPath  = "/v1/restore/chunk"
	RestoreStatePath  = "/v1/restore/state"
	RecoverCopiesPath = "/v1/recover/copies"
	RecoverCopyPath   = "/v1/recover/copy"
	RecoverPath       = "/v1/recover"
)

// BackupView reads the rows of a partition from a snapshot. It is not safe for concurrent
// use.
type BackupView interface {
	// Next reads the next chunk; nil after the last one.
	Next() (*messages.BackupChunk, error)
	Close() error
}

// FailingPath lists failing timers, sends and tasks. POST to FailingPath + "/retry" or
// "/discard" acts on those with the given id parameters, or with all=true on all of them.
// The parameters kind and key narrow the selection, and limit the list.
const FailingPath = "/v1/failing"

// The paths that pause and resume work. The parameter work lists classes, separated by commas;
// without that parameter, the paths apply to all classes.
const (
	PauseWorkPath  = "/v1/work/pause"
	ResumeWorkPath = "/v1/work/resume"
)

// TasksPath is the path of a TasksView. The parameters kind, key, name, state and node narrow
// the selection, and limit the list.
const TasksPath = "/v1/tasks"

// TimelinePath is the path of a TimelineView.
const TimelinePath = "/v1/history"

// MastershipsPath is the path of a MastershipsView.
const MastershipsPath = "/v1/masterships"

// GET UpgradePath returns the progress of an upgrade; POST FinalizePath ends the upgrade.
const (
	UpgradePath  = "/v1/upgrade"
	FinalizePath = UpgradePath + "/finalize"
)

// IndexesPath lists the indexes of all kinds, or of the one in the parameter kind.
const IndexesPath = "/v1/indexes"

// LevelHeader has the highest feature level that a program supports, in its requests for backups and recoveries.
// Programs before level 5 don't send it.
const LevelHeader = "Ringmaster-Level"
