package shared

import (
	"fmt"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/messages"
)

// Repair is the progress of the repair of one damaged row or range.
type Repair struct {
	rows.Damage
	// Since is the tick at which the replica noticed the damage, and AskedAt the tick of its newest request.
	Since, AskedAt uint64
	// Lacking are the nodes that cannot read the rows either. Lost is set if those are all other voters.
	Lacking []string
	Lost    bool
}

// repairTicks is how long requests wait for a repair before they fail: three seconds by default. A repair
// takes a few ticks, and callers wait five seconds.
const repairTicks = 60

// Stalled reports whether no other replica is about to supply the rows.
func (r *Repair) Stalled(tick uint64) bool { return r != nil && (r.Lost || tick-r.Since > repairTicks) }

// Unrepaired reports whether the error of a read is damage whose repair has stalled.
func (e *Env) Unrepaired(err error) bool {
	d, damaged := rows.AsDamage(err)
	return damaged && e.RepairOf(d).Stalled(e.Tick)
}

// RepairOf returns the repair of a row, or of the part of a range that it began with; nil if there is none yet.
func (e *Env) RepairOf(d rows.Damage) *Repair {
	if r := e.Repairs[string(d.From)]; r != nil || d.IsRow() {
		return r
	}
	var first *Repair
	for from, r := range e.Repairs {
		if r.Overlaps(d.From, d.To) && (first == nil || from < string(first.From)) {
			first = r
		}
	}
	return first
}

// ErrorReply returns the reply to a call that failed with an error. While damaged rows are being repaired,
// coordinators retry. Afterwards the calls of clients fail, and timers, sends and tasks wait.
func (e *Env) ErrorReply(c *messages.Call, err error) *messages.Reply {
	if !e.Unrepaired(err) {
		return actors.ToReply(err)
	}
	d, _ := rows.AsDamage(err)
	why, advice := "no other replica has supplied it yet", "see 'ringmaster status'"
	if e.RepairOf(d).Lost {
		why = "no replica has a good copy"
		if id, ok := d.Actor(); ok {
			advice = fmt.Sprintf("restore the actor ('ringmaster actor restore %s') or delete it ('ringmaster actor delete %[1]s')", id)
		}
	}
	reply := &messages.Reply{
		Code:    messages.Code_CODE_FAILED,
		Message: fmt.Sprintf("%s is damaged on disk (RM-0108), and %s; nothing was changed; %s", d.Subject(), why, advice),
	}
	if c.GetCause() != nil {
		return WaitForProgram(reply)
	}
	return reply
}
