package sim

import (
	"math/rand/v2"

	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/consistency"
)

// Op is the old name of consistency.Op.
//
// Deprecated: use consistency.Op.
type Op = consistency.Op

// History is the old name of consistency.History.
//
// Deprecated: use consistency.History.
type History = consistency.History

// Range is the old name of consistency.Range.
//
// Deprecated: use consistency.Range.
type Range = consistency.Range

// Outcome is the old name of consistency.Outcome.
//
// Deprecated: use consistency.Outcome.
type Outcome = consistency.Outcome

// The outcomes of an operation have moved to package consistency.
//
// Deprecated: use the constants of package consistency.
const (
	Unknown = consistency.Unknown
	Acked   = consistency.Acked
	Refused = consistency.Refused
)

// Checker is the old name of consistency.Checker.
//
// Deprecated: use consistency.Checker.
type Checker = consistency.Checker

// Verdict is the old name of consistency.Verdict.
//
// Deprecated: use consistency.Verdict.
type Verdict = consistency.Verdict

// NewChecker is the old name of consistency.NewChecker.
//
// Deprecated: use consistency.NewChecker.
func NewChecker(behaviors ...*actors.Behavior) *Checker { return consistency.NewChecker(behaviors...) }

// Unjudgeable is the old name of consistency.NotCheckable.
//
// Deprecated: use consistency.NotCheckable.
func Unjudgeable(b *actors.Behavior, seed uint64) (why string) {
	return consistency.NotCheckable(b, seed)
}

// Invent is the old name of consistency.RandomMessage.
//
// Deprecated: use consistency.RandomMessage.
func Invent(r *rand.Rand, t protoreflect.MessageType) ([]byte, error) {
	return consistency.RandomMessage(r, t)
}

// Ambush is the old name of CrashPoint.
//
// Deprecated: use CrashPoint.
type Ambush = CrashPoint

// Lay is the old name of AddCrashPoint.
//
// Deprecated: use AddCrashPoint.
func (w *World) Lay(c *CrashPoint) { w.AddCrashPoint(c) }

// Sprung is the old name of Fired.
//
// Deprecated: use Fired.
func (p *CrashPoint) Sprung() bool { return p.Fired() }

// Spoil is the old name of CorruptReplica.
//
// Deprecated: use CorruptReplica.
func (w *World) Spoil(node int, partition uint64) { w.CorruptReplica(node, partition) }

// Aftermath is the old name of SettleTime.
//
// Deprecated: use SettleTime.
const Aftermath = SettleTime

// Comings is the old name of ChurnFaults.
//
// Deprecated: use ChurnFaults.
func Comings() []string { return ChurnFaults() }

// Anything is the old name of RandomCalls.
//
// Deprecated: use RandomCalls.
func Anything(c *Client) { RandomCalls(c) }

// FaultAmbush is the old name of FaultMoveCrash.
//
// Deprecated: use FaultMoveCrash.
const FaultAmbush = FaultMoveCrash
