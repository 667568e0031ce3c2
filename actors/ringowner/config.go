package ringowner

import (
	"log/slog"
	"time"

	"github.com/ringmaster/ringmaster/actors/fault"
	"github.com/ringmaster/ringmaster/messages"
)

const (
	// Name is the name of the owner on every node. It receives a *messages.NodeReport
	// from each node.
	Name = "ringowner"
	// NodeName is the name of each node's root actor, which receives
	// *messages.TableUpdate and *messages.TransferMastership.
	NodeName = "node"
)

// Config describes an owner.
type Config struct {
	// Self is this node's ID, the address of its actor system.
	Self string
	// Submit sends a call to the ring's table, on whichever node it is. done is called
	// once, from any goroutine.
	Submit func(c *messages.Call, done func(*messages.Reply))
	Limits Limits
	// Manual delays moves that only balance the cluster until a plan is approved. Lost
	// replicas are rebuilt without approval.
	Manual bool
	// Faults injects defects; nil in production.
	Faults fault.Points
	// Observe receives the owner's events, in its mailbox. It must not block. It may be
	// nil.
	Observe func(Event)
	// Logger may be nil.
	Logger *slog.Logger
}

// Limits control the pace of an owner. Zero fields mean the defaults.
type Limits struct {
	// Interval is how often the owner checks the cluster. Default: 1 s, like the nodes'
	// reports.
	Interval time.Duration
	// ReportAge is the maximum age of a member's newest report; a member without one is
	// silent. Default: 3 s, so two reports may be lost.
	ReportAge time.Duration
	// TransfersMax limits the mastership transfers in progress, and those started per
	// Interval. Each one pauses its group for some milliseconds, so the default of 4
	// has little impact, and still balances 64 groups within six seconds.
	TransfersMax int
	// TransferTimeout is when a transfer counts as failed. Default: 3 s; the master
	// itself stops trying after one election timeout.
	TransferTimeout time.Duration
	// BackoffMax limits the pause before a failed transfer is retried, which starts at
	// Interval and doubles. Default: 1 min.
	BackoffMax time.Duration
	// MovesMax limits the concurrent moves of groups. A move copies a whole
	// group, and the sending masters need most of their time for requests. Groups
	// below 8 MiB count in proportion to their size, empty ones as 1/32. Default: 4.
	MovesMax int
	// MovesPerNode limits the moves that copy to or from one node, or remove from it.
	// Default: 2.
	MovesPerNode int
	// SplitBytes is the size above which groups split. Default: 1 GiB.
	SplitBytes int
	// SplitAfter is how long a group must stay above SplitBytes. Default: 30 s, three
	// estimates of the size: overwritten data counts until the store has compacted it.
	SplitAfter time.Duration
	// MoveGiveUp is how long the destination of a move may be silent before the move is
	// canceled. Default: 30 s, longer than a restart.
	MoveGiveUp time.Duration
	// ReplaceAfter is how long a member may be silent before it is considered dead and
	// its replicas are rebuilt elsewhere. Default: 5 min, longer than a machine's
	// restart, since copying everything costs more than waiting.
	ReplaceAfter time.Duration
	// ForgetAfter is how long a member that never had a replica may be silent before it
	// is forgotten. Default: 10 s; it can join again at any time.
	ForgetAfter time.Duration
	// JoinStable is how long a member must report without a gap before it receives
	// replicas. Default: 10 s, and a quarter of that while partitions lack replicas. It
	// doubles with each recent interruption, up to JoinStableMax (10 min), so that an
	// unstable member does not cause constant moves.
	JoinStable, JoinStableMax time.Duration
	// FailuresMax is the number of replicas that may fail for good on one node within
	// FailurePeriod. Then the node is quarantined: it receives no more replicas. Default:
	// 3 in 10 min.
	FailuresMax   int
	FailurePeriod time.Duration
	// LoadInterval is the minimum time between two exchanges of masterships because of
	// load. Default: 30 s, which shows the effect of one exchange before the next.
	LoadInterval time.Duration
	// Reload is how often the table is read again even if it seems unchanged. Only owners change the table:
	// this owner, or a predecessor whose last command was delayed. Default: 30 s.
	Reload time.Duration
	// FinalizeAfter is how long every member must have run a newer program before the
	// upgrade is finalized. Default: 24 h, since most defects of a version appear within
	// a day. Negative: only an operator finalizes.
	FinalizeAfter time.Duration
	// CallTimeout is how long the owner waits for a reply of the table. Default: 2 s.
	CallTimeout time.Duration
}

func (l Limits) withDefaults() Limits {
	setDefault(&l.Interval, time.Second)
	setDefault(&l.ReportAge, 3*time.Second)
	setDefault(&l.TransfersMax, 4)
	setDefault(&l.TransferTimeout, 3*time.Second)
	setDefault(&l.BackoffMax, time.Minute)
	setDefault(&l.MovesMax, 4)
	setDefault(&l.MovesPerNode, 2)
	setDefault(&l.SplitBytes, 1<<30)
	setDefault(&l.SplitAfter, 30*time.Second)
	setDefault(&l.MoveGiveUp, 30*time.Second)
	setDefault(&l.ReplaceAfter, 5*time.Minute)
	setDefault(&l.ForgetAfter, 10*time.Second)
	setDefault(&l.JoinStable, 10*time.Second)
	setDefault(&l.JoinStableMax, 10*time.Minute)
	setDefault(&l.FailuresMax, 3)
	setDefault(&l.FailurePeriod, 10*time.Minute)
	setDefault(&l.LoadInterval, 30*time.Second)
	setDefault(&l.Reload, 30*time.Second)
	setDefault(&l.CallTimeout, 2*time.Second)
	if l.FinalizeAfter == 0 {
		l.FinalizeAfter = 24 * time.Hour
	}
	return l
}

func setDefault[T ~int | ~int64](field *T, value T) {
	if *field <= 0 {
		*field = value
	}
}
