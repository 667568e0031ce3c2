package query

import (
	"bytes"
	"encoding/binary"

	"github.com/ringmaster/ringmaster/actors/replica/internal/apply"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
)

// stateAge tracks how old the applied state is.
//
// A check is raft's ReadIndex: the master returns what was committed, once a majority has confirmed it. When
// that index is applied here, the state shows every command that was answered before the check started. So the
// age counts from that start, by this node's own clock. One check serves every request that accepts its age,
// and at most one check is in flight.
type stateAge struct {
	env   *shared.Env
	state *apply.State
	log   Log
	// nonce and context name the newest check. The name is never reused, not even after a
	// restart: a late answer to an old check would make an old state look fresh.
	nonce, context uint64
	// asked is when the check in flight started, 0 if there is none; askedAt is its tick. Once the check is
	// confirmed, index is the entry that must be applied.
	asked       AgeTime
	askedAt     uint64
	isConfirmed bool
	index       uint64
	// fresh is the start time of the newest check whose index is applied; 0 if there is none.
	fresh AgeTime
	// clock measures ages; seen is its newest reading.
	clock ageClock
	seen  AgeTime
}

// AgeTime is a reading of the clock that measures the age of a state, in nanoseconds. After a suspension it is ahead of
// the steady clock. It has its own type so that the two can't be compared.
type AgeTime int64

// ageClock never runs slower than real time. A steady clock does: it stops while the machine sleeps. ageClock
// detects that by the wall clock's growing lead over the steady clock.
type ageClock struct {
	// lead is the wall clock minus the steady clock. slept is the sum of the lead's forward jumps.
	lead, slept int64
	read        bool
}

func (c *ageClock) now(clock, steady int64) (now AgeTime, leapt bool) {
	lead := clock - steady
	leapt = c.read && lead-c.lead > apply.LeapMin
	if leapt {
		c.slept += lead - c.lead
	}
	// A wall clock that was set back moves the baseline too. Otherwise it would hide the next sleep.
	if leapt || !c.read || c.lead-lead > apply.LeapMin {
		c.lead, c.read = lead, true
	}
	return AgeTime(steady + c.slept), leapt
}

func (a *stateAge) now() AgeTime {
	now, leapt := a.clock.now(a.env.Cfg.Clock(), a.env.Cfg.Steady())
	if leapt {
		a.env.Reached("a clock jumped ahead on a replica that serves stale reads")
	}
	a.seen = now
	return now
}

func (a *stateAge) forgetCheck() { a.asked, a.isConfirmed, a.index = 0, false, 0 }

// settle records that the state has reached the confirmed index.
func (a *stateAge) settle() {
	guessed := a.asked != 0 && a.env.Planted("slave-unconfirmed")
	if (a.isConfirmed || guessed) && a.state.Applied >= a.index {
		a.fresh = max(a.fresh, a.asked)
		a.forgetCheck()
	}
}

func (a *stateAge) startCheck() {
	if a.nonce == 0 {
		a.nonce = a.env.Cfg.Rand.Uint64() | 1
	}
	a.context++
	a.asked = a.now()
	a.askedAt, a.isConfirmed = a.env.Tick, false
	if !a.env.Fails("replica.loseSlaveQuestion") {
		a.log.ReadIndex(a.name())
	}
	a.log.Advance()
}

// checkNameBytes is the length of a check's name.
const checkNameBytes = 24

// name returns the name of the newest check. It is longer than the name of a master's check, so the two cannot
// be confused.
func (a *stateAge) name() []byte {
	b := binary.BigEndian.AppendUint64(nil, a.env.ID)
	b = binary.BigEndian.AppendUint64(b, a.nonce)
	return binary.BigEndian.AppendUint64(b, a.context)
}

// ticked gives up on a check whose answer is late, and starts a check every Limits.AgeTicks: after the
// majority is lost, it is too late to ask.
func (a *stateAge) ticked() {
	// A confirmed check waits only for its entry, which asking again would not speed up.
	if a.asked != 0 && !a.isConfirmed && a.env.Tick-a.askedAt > shared.ReadIndexTicks+a.env.TripTicks(2) {
		a.forgetCheck()
	}
	if a.env.Every(a.env.Cfg.Limits.AgeTicks) && a.asked == 0 && a.log.HasMaster() {
		a.startCheck()
	}
}

// Confirmed takes the answer to a ReadIndex. It reports whether the Reader had asked.
func (r *Reader) Confirmed(context []byte, index uint64) bool {
	if len(context) != checkNameBytes {
		return false
	}
	if a := &r.stale.age; a.asked != 0 && bytes.Equal(context, a.name()) {
		a.isConfirmed, a.index = true, index
		r.env.Wake()
	}
	return true
}

// CheckTime returns the current time, for Learned.
func (r *Reader) CheckTime() AgeTime { return r.stale.age.now() }

// Learned takes the result of a ReadIndex that the master started at a CheckTime. So a master
// that has just lost its majority still knows the age of its state.
func (r *Reader) Learned(asked AgeTime, index uint64) {
	// A check of the reader's own that is in flight keeps its place.
	if a := &r.stale.age; a.asked == 0 && asked <= a.seen {
		a.asked = asked
		a.askedAt = r.env.Tick
		a.isConfirmed = true
		a.index = index
		a.settle()
	}
}
