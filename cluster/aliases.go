package cluster

import (
	"context"
	"crypto/tls"
	"log/slog"
	"time"

	"github.com/ringmaster/ringmaster/cluster/client"
	"github.com/ringmaster/ringmaster/cluster/operator"
)

// The following names repeat names of package operator, for programs that import only package
// cluster.

// Operator makes and restores backups and recovers partitions.
type Operator = operator.Operator

// NewOperator returns an operator; Close ends its connections.
func NewOperator(o Operator) *Operator { return operator.New(o) }

type (
	// BackupConfig describes a backup to make.
	BackupConfig = operator.BackupConfig
	// RestoreConfig describes a restore.
	RestoreConfig = operator.RestoreConfig
	// Restored is the result of a restore.
	Restored = operator.Restored
	// AbortedRestore is the result of the abort of a restore.
	AbortedRestore = operator.AbortedRestore
	// RecoverPlan lists the partitions that lost their majority.
	RecoverPlan = operator.RecoverPlan
	// PartitionRecovery is one partition of a RecoverPlan.
	PartitionRecovery = operator.PartitionRecovery
	// LostNode is a member that does not answer.
	LostNode = operator.LostNode
)

// TroubleError is the error that a node returned to an operator.
//
// Deprecated: use operator.NodeError.
type TroubleError = operator.NodeError

// Defaults of BackupConfig and RestoreConfig.
const (
	DefaultBackupRate      = operator.DefaultBackupRate
	DefaultBackupHold      = operator.DefaultBackupHold
	DefaultBackupAttempts  = operator.DefaultBackupAttempts
	DefaultRestoreParallel = operator.DefaultRestoreParallel
	DefaultRestorePatience = operator.DefaultRestorePatience
)

// Unrest is the former name of InjectedFaults.
//
// Deprecated: use InjectedFaults.
type Unrest = InjectedFaults

// LinkUnrest is the former name of LinkFault.
//
// Deprecated: use LinkFault.
type LinkUnrest = LinkFault

// Client is client.Client.
//
// Deprecated: use client.Client.
type Client = client.Client

// ClientOption is client.Option.
//
// Deprecated: use client.Option.
type ClientOption = client.Option

// ErrUnreachable is client.ErrUnreachable.
//
// Deprecated: use client.ErrUnreachable.
var ErrUnreachable = client.ErrUnreachable

// Dial calls client.Dial.
//
// Deprecated: use client.Dial.
func Dial(ctx context.Context, addrs []string, opts ...client.Option) (*client.Client, error) {
	return client.Dial(ctx, addrs, opts...)
}

// WithClientTLS calls client.WithTLS.
//
// Deprecated: use client.WithTLS.
func WithClientTLS(c *tls.Config) client.Option { return client.WithTLS(c) }

// WithClientLogger calls client.WithLogger.
//
// Deprecated: use client.WithLogger.
func WithClientLogger(l *slog.Logger) client.Option { return client.WithLogger(l) }

// WithCallTimeout calls client.WithTimeout.
//
// Deprecated: use client.WithTimeout.
func WithCallTimeout(d time.Duration) client.Option { return client.WithTimeout(d) }

// WithFailFast calls client.WithFailFast.
//
// Deprecated: use client.WithFailFast.
func WithFailFast() client.Option { return client.WithFailFast() }
