package shared

import "time"

// Distance has the round trips from a replica to the others of its group. It is zero within a data center, and the
// Limits then apply as they are.
type Distance struct {
	// Majority is the round trip to the nearest majority of the voters: the least that a commit takes.
	Majority time.Duration
	// Farthest is the round trip to the most distant member.
	Farthest time.Duration
}

const (
	// roundInterval is how often a distant group can start a round. Turns wait half of it on average, and not for the commit
	// of an earlier round.
	roundInterval = 2 * time.Millisecond
	// distantRoundsMax limits the rounds that distance adds. Raft sends 256 messages ahead.
	distantRoundsMax = 64
)

// RoundsInFlight is Limits.RoundsInFlight, and those that fill the round trip to a majority.
func (e *Env) RoundsInFlight() int {
	return e.Cfg.Limits.RoundsInFlight + min(int(e.Distance.Majority/roundInterval), distantRoundsMax)
}

// LagAllowed is Limits.PromoteLag, and the entries that a busy master appends during a round trip.
func (e *Env) LagAllowed() uint64 {
	const entryInterval = 250 * time.Microsecond
	return e.Cfg.Limits.PromoteLag + uint64(e.Distance.Farthest/entryInterval)
}

// TripTicks returns the ticks that some round trips to the most distant member take, to the nearest tick.
func (e *Env) TripTicks(trips int) uint64 {
	tick := e.Cfg.Limits.Tick
	return uint64((time.Duration(trips)*e.Distance.Farthest + tick/2) / tick)
}
