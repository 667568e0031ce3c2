package repartition

import (
	"fmt"
	"sync/atomic"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/cron"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/messages"
)

// Lead returns how far the newest time of a partition is ahead of the clock that dated the backup.
func (s *Survey) Lead() time.Duration {
	var lead int64
	for _, notes := range s.sources[1:] {
		lead = max(lead, notes.applied.GetTime()-s.Manifest().GetTime())
	}
	return time.Duration(lead)
}

// Rewind sets the time of partitions back to the date of their backup. A wrong clock may have moved it
// ahead, and a log can't undo that.
//
//	periodic timer   continues at its first time after that date, if it was running
//	task             waits no longer for its next attempt
//	session          ages from that date
//	prepared turn    ages from that date; its timers follow the same rule as stored ones
//	relations        keep the time that is left of their leases, grace periods and probes
//
// All other times stay, so that no timer fires before the time that its actor has stored. The same
// backup always gives the same chunks.
type Rewind struct {
	survey *Survey
	to     int64
	// restarted counts the periodic timers that continue earlier, and kept the other timers of
	// partitions that were ahead.
	restarted, kept atomic.Uint64
}

// Rewind returns the rewind of a backup whose partitions were all read.
func (s *Survey) Rewind() *Rewind { return &Rewind{survey: s, to: s.Manifest().GetTime()} }

// Timers counts the timers that were converted: those that continue earlier, and those that keep their
// date although their partition's time goes back.
func (r *Rewind) Timers() (restarted, kept uint64) { return r.restarted.Load(), r.kept.Load() }

// Converter returns a function that converts chunks, including the chunks of a [Plan]. It must get all chunks
// of a partition, in order. Different functions may run concurrently.
func (r *Rewind) Converter() func(*messages.BackupChunk) (*messages.BackupChunk, error) {
	targets, locked := map[uint64]*target{}, lockedTimers{}
	return func(c *messages.BackupChunk) (*messages.BackupChunk, error) {
		if targets[c.GetPartition()] == nil {
			targets[c.GetPartition()] = &target{partition: c.GetPartition()}
		}
		t := targets[c.GetPartition()]
		for _, row := range c.GetRows() {
			converted, err := r.convert(row, locked)
			if err != nil {
				return nil, fmt.Errorf("reset the time of partition %d: %w", c.GetPartition(), err)
			}
			t.buffer = append(t.buffer, converted...)
		}
		out := t.nextChunk()
		if c.GetLast() {
			out.Last = true
			out.Applied = proto.CloneOf(c.GetApplied())
			out.TotalRows, out.TotalChecksum = t.rows, t.checksum
			out.Applied.Time = min(out.GetApplied().GetTime(), r.to)
		}
		return out, nil
	}
}

// lockedTimers has the new times of the timers of actors with prepared turns, whose rows follow those of timers.
type lockedTimers map[timerID]int64

type timerID struct {
	actor actors.ActorID
	name  string
}

// convert returns the rows that replace a row.
func (r *Rewind) convert(row *messages.Row, locked lockedTimers) ([]*messages.Row, error) {
	p, err := rows.Parse(row)
	if err != nil || p.Sort == "due" { // it is written again with its timer
		return nil, err
	}
	var due []*messages.Row
	id := actors.ActorID{Kind: p.Kind, Key: p.Key}
	if p.Sort == "bucket" {
		return r.entryRow(id, p.Name, row)
	}
	switch v := p.Value.(type) {
	case *messages.TimerChange:
		if err := r.timer(id, v, true); err != nil {
			return nil, err
		}
		due = append(due, &messages.Row{Key: rows.RelativeKey(rows.DueKey(0, v.GetTimer().GetDue(), id, p.Name))})
		if r.survey.decisions.Locks(id) {
			locked[timerID{id, p.Name}] = v.GetTimer().GetDue()
		}
	case *messages.PreparedTurn:
		v.Began = min(v.GetBegan(), r.to)
		if fired := v.GetTurn().GetCause().GetFired(); fired != nil {
			fired.Due = locked[timerID{id, fired.GetName()}]
		}
		for _, c := range v.GetTurn().GetTimers() {
			c.WasDue = locked[timerID{id, c.GetName()}] // the change must find the timer's row in the queue
			if err := r.timer(id, c, c.GetWasDue() == 0); err != nil {
				return nil, err
			}
		}
		for _, w := range v.GetTurn().GetBuckets() {
			if err := r.entry(id, w); err != nil {
				return nil, err
			}
		}
	case *messages.Work:
		if v.GetState().GetRetryAt() > r.to {
			v.State.RetryAt = r.to
		}
	case *messages.SessionRow:
		v.Touched = min(v.GetTouched(), r.to)
	default:
		return []*messages.Row{row}, nil
	}
	value, err := encode(p.Value)
	return append(due, &messages.Row{Key: row.GetKey(), Value: value}), err
}

// lead returns how far an actor's time goes back.
func (r *Rewind) lead(id actors.ActorID) int64 {
	was := r.survey.sources[ring.Partition(id.Kind, id.Key, uint32(len(r.survey.sources)-1))].applied.GetTime()
	return max(was-r.to, 0)
}

// timer converts a timer. counts is false for a change to one that was counted already.
func (r *Rewind) timer(id actors.ActorID, c *messages.TimerChange, counts bool) error {
	t := c.GetTimer()
	due := t.GetDue()
	lead := r.lead(id)
	if t != nil && isHiddenTimer(id.Kind, c) {
		t.Due -= lead
		return nil
	}
	if lead == 0 || due <= r.to {
		return nil
	}
	if err := r.restart(t, r.to+lead); err != nil {
		return fmt.Errorf("timer %q of %s: %w", c.GetName(), id, err)
	}
	switch {
	case !counts:
	case t.GetDue() < due:
		r.restarted.Add(1)
	default:
		r.kept.Add(1)
	}
	return nil
}

// restart moves a periodic timer back from its actor's former time, unless it waits for a start that is more than a period away.
func (r *Rewind) restart(t *messages.Timer, was int64) error {
	due := t.GetDue()
	switch every := t.GetEvery(); {
	case t.GetCron() != "":
		schedule, err := cron.ParseStored(t.GetCron(), t.GetZone())
		if err != nil {
			return err
		}
		if next := schedule.Next(time.Unix(0, r.to)); !next.IsZero() && !time.Unix(0, due).After(schedule.Next(time.Unix(0, was))) {
			t.Due = min(due, next.UnixNano())
		}
	case every > 0 && due-every <= was:
		t.Due -= (due - r.to - 1) / every * every
	}
	return nil
}
