package ringowner

import (
	"cmp"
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
	// Interval is how often the ring owner checks the cluster. Default: 1 s, the interval at which each member reports to it.
	Interval time.Duration
	// ReportAge is how long a member may send no report before it counts as silent. Default: 3 s, so two reports may be lost.
	ReportAge time.Duration
	// TransfersMax limits the mastership transfers in progress, and those started per
	// Interval. Each one pauses its group for some milliseconds, so the default
	// has little impact, and still balances 64 groups within six seconds: a quarter of the members, at least 4.
	TransfersMax int
	// TransferTimeout is the time after which a transfer of mastership counts as failed. Default: 3 s; the master itself stops
	// trying after one election timeout.
	TransferTimeout time.Duration
	// BackoffMax limits the pause before a failed transfer is retried, which starts at
	// Interval and doubles. Default: 1 min.
	BackoffMax time.Duration
	// MovesMax limits the concurrent moves of groups. A move copies a whole
	// group, and the sending masters need most of their time for requests. Groups
	// below 8 MiB count in proportion to their size, empty ones as 1/32. Default: a quarter
	// of the members, at least 4.
	MovesMax int
	// MovesPerNode limits how many moves of replicas involve one node at a time, as their source or their destination. Default:
	// 2.
	MovesPerNode int
	// SplitBytes is the size above which groups split. Default: 1 GiB.
	SplitBytes int
	// SplitAfter is how long a group must stay above SplitBytes before it splits. Overwritten data counts until the store has
	// compacted it, so a size can be too high for a while. Default: 30 s, in which the size is estimated three times.
	SplitAfter time.Duration
	// MoveGiveUp is how long the destination of a move may be silent before the move is
	// canceled. Default: 30 s, longer than a restart.
	MoveGiveUp time.Duration
	// ReplaceAfter is how long a member may be silent before it is considered dead and
	// its replicas are rebuilt elsewhere. Default: 5 min, longer than a machine's
	// restart, since copying everything costs more than waiting. A zone that is silent as
	// a whole gets twelve times as long.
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
	// Reload is the interval at which the ring owner reads the ring's table again, even if it seems unchanged. A delayed command
	// of the previous ring owner may have changed it. Default: 30 s.
	Reload time.Duration
	// FinalizeAfter is how long every member must have run a newer program before the
	// upgrade is finalized. Default: 24 h, since most defects of a version appear within
	// a day. Negative: only an operator finalizes.
	FinalizeAfter time.Duration
	// CallTimeout is how long the ring owner waits for a read or a change of the ring's table. Default: 2 s.
	CallTimeout time.Duration
}

// forMembers fills in the limits that follow the size of the cluster.
func (l Limits) forMembers(members int) Limits {
	l.TransfersMax = cmp.Or(max(l.TransfersMax, 0), max(members/4, 4))
	l.MovesMax = cmp.Or(max(l.MovesMax, 0), max(members/4, 4))
	return l
}

func (l Limits) withDefaults() Limits {
	l.Interval = cmp.Or(max(l.Interval, 0), time.Second)
	l.ReportAge = cmp.Or(max(l.ReportAge, 0), 3*time.Second)
	l.TransferTimeout = cmp.Or(max(l.TransferTimeout, 0), 3*time.Second)
	l.BackoffMax = cmp.Or(max(l.BackoffMax, 0), time.Minute)
	l.MovesPerNode = cmp.Or(max(l.MovesPerNode, 0), 2)
	l.SplitBytes = cmp.Or(max(l.SplitBytes, 0), 1<<30)
	l.SplitAfter = cmp.Or(max(l.SplitAfter, 0), 30*time.Second)
	l.MoveGiveUp = cmp.Or(max(l.MoveGiveUp, 0), 30*time.Second)
	l.ReplaceAfter = cmp.Or(max(l.ReplaceAfter, 0), 5*time.Minute)
	l.ForgetAfter = cmp.Or(max(l.ForgetAfter, 0), 10*time.Second)
	l.JoinStable = cmp.Or(max(l.JoinStable, 0), 10*time.Second)
	l.JoinStableMax = cmp.Or(max(l.JoinStableMax, 0), 10*time.Minute)
	l.FailuresMax = cmp.Or(max(l.FailuresMax, 0), 3)
	l.FailurePeriod = cmp.Or(max(l.FailurePeriod, 0), 10*time.Minute)
	l.LoadInterval = cmp.Or(max(l.LoadInterval, 0), 30*time.Second)
	l.Reload = cmp.Or(max(l.Reload, 0), 30*time.Second)
	l.CallTimeout = cmp.Or(max(l.CallTimeout, 0), 2*time.Second)
	l.FinalizeAfter = cmp.Or(l.FinalizeAfter, 24*time.Hour)
	return l
}
