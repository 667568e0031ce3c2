package api

import (
	"time"

	"github.com/ringmaster/ringmaster/cluster/api/internal/admin"
	"github.com/ringmaster/ringmaster/cluster/api/internal/dispatch"
	"github.com/ringmaster/ringmaster/cluster/api/internal/headers"
	"github.com/ringmaster/ringmaster/cluster/api/internal/views"
)

// Headers of calls and their responses.
const (
	HeaderIdempotencyKey = headers.IdempotencyKey
	HeaderRequestTimeout = headers.RequestTimeout
	HeaderNode           = headers.Node
	HeaderPartition      = headers.Partition
	HeaderTerm           = headers.Term
	HeaderIndex          = headers.Index
	HeaderReplayed       = headers.Replayed
	HeaderCommitted      = headers.Committed
	HeaderRead           = headers.Read
	HeaderLag            = headers.Lag
	HeaderVersion        = headers.Version
	HeaderExplain        = headers.Explain
)

// Operations are a node's parts of backups, restores and recoveries, which package operator
// coordinates.
type Operations = admin.Operations

// BackupView reads the rows of a partition from a snapshot.
type BackupView = admin.BackupView

// Paths of backups, restores and recoveries.
const (
	BackupHoldPath    = views.BackupHoldPath
	BackupReleasePath = views.BackupReleasePath
	BackupRowsPath    = views.BackupRowsPath
	RestorePath       = views.RestorePath
	RestoreChunkPath  = views.RestoreChunkPath
	RestoreStatePath  = views.RestoreStatePath
	RecoverCopiesPath = views.RecoverCopiesPath
	RecoverCopyPath   = views.RecoverCopyPath
	RecoverPath       = views.RecoverPath
)

// NodeFaults injects faults into any node of a cluster whose nodes allow it.
type NodeFaults = admin.NodeFaults

// Dashboard computes what the dashboard shows.
type Dashboard = admin.Dashboard

// DashboardNodePath is the path of a NodeReport.
const DashboardNodePath = admin.DashboardNodePath

// ParseDuration parses a duration in Go's format, and also accepts spaces and days, as in
// "1d 12h". A number without a unit and a negative duration are errors.
func ParseDuration(text string) (time.Duration, error) { return views.ParseDuration(text) }

// TasksPath lists the tasks that have not ended.
const TasksPath = views.TasksPath

// FailingPath lists failing timers, sends and tasks.
const FailingPath = views.FailingPath

// AccessFilePath merges the access file of another node into that of this node, and returns the
// result unless it is the same.
const AccessFilePath = views.AccessFilePath

// IndexesPath lists the indexes of all kinds, or of the one in the parameter kind.
const IndexesPath = views.IndexesPath

// MastershipsPath is the path of a MastershipsView.
const MastershipsPath = views.MastershipsPath

// Headers of gRPC and Connect errors, for clients that cannot decode the error's detail.
const (
	HeaderCode      = headers.Code
	HeaderRejection = headers.Rejection
)

// HeaderOutcome with the value "resolve" asks a service for the outcome of a command instead of
// running it.
const HeaderOutcome = headers.Outcome

// HeaderLastEventID is the position that a client of server-sent events resumes from.
const HeaderLastEventID = headers.LastEventID

// TimelinePath is the path of a TimelineView.
const TimelinePath = views.TimelinePath

// POST PauseWorkPath and POST ResumeWorkPath pause and resume timers, tasks and subscriptions.
const (
	PauseWorkPath  = views.PauseWorkPath
	ResumeWorkPath = views.ResumeWorkPath
)

// Tracer records traced calls.
type Tracer = dispatch.Tracer

// GET UpgradePath returns the progress of an upgrade; POST FinalizePath ends the upgrade.
const (
	UpgradePath  = views.UpgradePath
	FinalizePath = views.FinalizePath
)
