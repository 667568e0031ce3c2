package api

import (
	"time"

	"github.com/ringmaster/ringmaster/cluster/api/internal/admin"
	"github.com/ringmaster/ringmaster/cluster/api/internal/dispatch"
	"github.com/ringmaster/ringmaster/internal/apitypes"
)

// Headers of calls and their responses.
const (
	HeaderIdempotencyKey = apitypes.HeaderIdempotencyKey
	HeaderRequestTimeout = apitypes.HeaderRequestTimeout
	HeaderNode           = apitypes.HeaderNode
	HeaderPartition      = apitypes.HeaderPartition
	HeaderTerm           = apitypes.HeaderTerm
	HeaderIndex          = apitypes.HeaderIndex
	HeaderReplayed       = apitypes.HeaderReplayed
	HeaderCommitted      = apitypes.HeaderCommitted
	HeaderRead           = apitypes.HeaderRead
	HeaderLag            = apitypes.HeaderLag
	HeaderVersion        = apitypes.HeaderVersion
	HeaderExplain        = apitypes.HeaderExplain
)

// Operations are a node's parts of backups, restores and recoveries, which package operator
// coordinates.
type Operations = admin.Operations

// BackupView reads the rows of a partition from a snapshot.
type BackupView = apitypes.BackupView

// Paths of backups, restores and recoveries.
const (
	BackupHoldPath    = apitypes.BackupHoldPath
	BackupReleasePath = apitypes.BackupReleasePath
	BackupRowsPath    = apitypes.BackupRowsPath
	RestorePath       = apitypes.RestorePath
	RestoreChunkPath  = apitypes.RestoreChunkPath
	RestoreStatePath  = apitypes.RestoreStatePath
	RecoverCopiesPath = apitypes.RecoverCopiesPath
	RecoverCopyPath   = apitypes.RecoverCopyPath
	RecoverPath       = apitypes.RecoverPath
)

// NodeFaults injects faults into any node of a cluster whose nodes allow it.
type NodeFaults = admin.NodeFaults

// Dashboard computes what the dashboard shows.
type Dashboard = admin.Dashboard

// DashboardNodePath is the path of a NodeReport.
const DashboardNodePath = admin.DashboardNodePath

// ParseDuration parses a duration in Go's format, and also accepts spaces and days, as in
// "1d 12h". A number without a unit and a negative duration are errors.
func ParseDuration(text string) (time.Duration, error) { return apitypes.ParseDuration(text) }

// TasksPath lists the tasks that have not ended.
const TasksPath = apitypes.TasksPath

// FailingPath lists failing timers, sends and tasks.
const FailingPath = apitypes.FailingPath

// AccessFilePath merges the access file of another node into this node's file, and returns the result unless
// the two files are now the same.
const AccessFilePath = apitypes.AccessFilePath

// IndexesPath lists the indexes of all kinds, or of the one in the parameter kind.
const IndexesPath = apitypes.IndexesPath

// MastershipsPath is the path of a MastershipsView.
const MastershipsPath = apitypes.MastershipsPath

// Headers of gRPC and Connect errors, for clients that cannot decode the error's detail.
const (
	HeaderCode      = apitypes.HeaderCode
	HeaderRejection = apitypes.HeaderRejection
)

// HeaderOutcome with the value "resolve" asks a service for the outcome of a command instead of
// running it.
const HeaderOutcome = apitypes.HeaderOutcome

// HeaderLastEventID is the position that a client of server-sent events resumes from.
const HeaderLastEventID = apitypes.HeaderLastEventID

// TimelinePath is the path of a TimelineView.
const TimelinePath = apitypes.TimelinePath

// POST PauseWorkPath and POST ResumeWorkPath pause and resume timers, tasks and subscriptions.
const (
	PauseWorkPath  = apitypes.PauseWorkPath
	ResumeWorkPath = apitypes.ResumeWorkPath
)

// Tracer records traced calls.
type Tracer = dispatch.Tracer

// GET UpgradePath returns the progress of an upgrade; POST FinalizePath ends the upgrade.
const (
	UpgradePath  = apitypes.UpgradePath
	FinalizePath = apitypes.FinalizePath
)
