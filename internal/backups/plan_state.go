package backups

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"
	"unicode"

	"github.com/ringmaster/ringmaster/internal/backoff"
)

const (
	// failuresMax is the number of failures that the state remembers.
	failuresMax = 10
	// causeBytesMax limits the stored cause of a failure.
	causeBytesMax = 1000

	// The delay before a retry doubles from backoffMin to backoffMax.
	backoffMin = 2 * time.Second
	backoffMax = 5 * time.Minute
	// slowBackoffMax limits the delay after an attempt that took long to fail.
	slowBackoffMax = time.Hour

	// clockTolerance is how far the clock may go back before the schedule starts over.
	clockTolerance = time.Minute
)

// ErrSuperseded is the error of an attempt that is no longer the running one.
var ErrSuperseded = errors.New("another node took over, or the schedule changed")

// ErrNoSchedule is the error of a change that needs a schedule.
var ErrNoSchedule = errors.New("the cluster has no backup schedule; see 'ringmaster backup schedule set --help'")

// ScheduleState is what the cluster stores, as JSON. Its field names never change.
type ScheduleState struct {
	// Schedule is nil if no schedule is set. Backups is kept, so that a later schedule prunes the old backups.
	Schedule *Schedule `json:"schedule,omitempty"`
	// Elapsed is the time that ring owners have measured with their monotonic clocks. It stands
	// still while there is no ring owner.
	Elapsed time.Duration `json:"elapsed"`
	// Attempts is the number of the newest attempt.
	Attempts uint64 `json:"attempts"`
	// Wanted is the first attempt that satisfies the newest request for a backup; 0: none is open.
	Wanted uint64 `json:"wanted,omitempty"`
	// Since is when the location was set.
	Since time.Time `json:"since,omitzero"`
	// Covered is the start of the newest attempt that succeeded. It covers all runs before it.
	Covered time.Time `json:"covered,omitzero"`
	Running *Attempt  `json:"running,omitempty"`
	// Backups and Failures begin with the newest.
	Backups  []RunRecord `json:"backups,omitempty"`
	Failures []Failure   `json:"failures,omitempty"`
	// Streak counts the failures since the last success. No attempt starts before Retry.
	Streak int   `json:"streak,omitempty"`
	Retry  Stamp `json:"retry,omitzero"`
	// Garbage is to be deleted. PruneError is why the last try failed.
	Garbage    []Garbage `json:"garbage,omitempty"`
	PruneError string    `json:"prune_error,omitempty"`
	// FirstChain is the epoch of the oldest chain of the archive that an attempt has begun in; 0: there is none.
	FirstChain uint64    `json:"first_chain,omitempty"`
	Ownership  Ownership `json:"ownership,omitzero"`
}

// Stamp is a moment by the clock, and in the measured time of State.Elapsed.
type Stamp struct {
	Time    time.Time     `json:"time"`
	Elapsed time.Duration `json:"elapsed"`
}

// Place identifies the files of an attempt.
type Place struct {
	Location string `json:"location"`
	Name     string `json:"name"`
	// Node is the name of the writer. If the location is a directory, only that node may have it.
	Node string `json:"node"`
}

// Attempt is one try to write a backup.
type Attempt struct {
	Place
	Number  uint64 `json:"number"`
	Started Stamp  `json:"started"`
	Base    Base   `json:"base,omitzero"`
}

// Result describes a backup that was written and verified.
type Result struct {
	ID string `json:"id"`
	// Time is when the snapshot was taken.
	Time       time.Time `json:"time"`
	Bytes      uint64    `json:"bytes"`
	Rows       uint64    `json:"rows"`
	TookMillis int64     `json:"took_ms"`
	Encrypted  bool      `json:"encrypted,omitempty"`
	// Partial means that it lacks lost partitions.
	Partial bool `json:"partial,omitempty"`
}

// RunRecord is a backup that counts.
type RunRecord struct {
	Attempt
	Result
	// Unavailable is why it could not be found when the location was last listed.
	Unavailable string `json:"unavailable,omitempty"`
	// HeldUntil is the elapsed time before which it does not expire, because the original of this cluster may need it.
	HeldUntil time.Duration `json:"held_until,omitempty"`
}

// Failure is an attempt that did not become a backup.
type Failure struct {
	Number uint64    `json:"number"`
	Time   time.Time `json:"time"`
	Node   string    `json:"node"`
	Cause  string    `json:"cause"`
}

// Set replaces the schedule. If backups go elsewhere or to other recipients from now on, the
// running one is given up, and a new one is due.
func (s *ScheduleState) Set(schedule Schedule, now time.Time) {
	old := s.Schedule
	moved := old == nil || old.Location != schedule.Location
	if moved {
		s.Since = now
		s.Streak = 0
		s.Failures = nil
		s.PruneError = ""
	}
	if moved || !slices.Equal(old.Recipients, schedule.Recipients) {
		s.abandon()
		s.Wanted = s.Attempts + 1
	}
	if moved || s.Ownership.Role == Displaced {
		s.Ownership.Role = ""
	}
	s.Schedule, s.Retry = &schedule, Stamp{}
}

// Delete removes the schedule and gives up the running backup.
func (s *ScheduleState) Delete() {
	s.abandon()
	s.Schedule, s.Wanted = nil, 0
}

// Request makes a backup due whose snapshot is after this moment, and ends a backoff.
func (s *ScheduleState) Request() error {
	if s.Schedule == nil {
		return ErrNoSchedule
	}
	if s.Role() == Displaced {
		return ErrDisplaced
	}
	s.Wanted, s.Retry = s.Attempts+1, Stamp{}
	return nil
}

// Due reports whether an attempt should start.
func (s *ScheduleState) Due(now time.Time) bool {
	return s.Schedule != nil && s.Running == nil && s.Elapsed >= s.Retry.Elapsed && !s.scheduled(now).After(now)
}

// scheduled returns the time of the next run, which may have passed. Missed runs result in one
// backup.
func (s *ScheduleState) scheduled(now time.Time) time.Time {
	// If Covered is in the future, the clock was or is wrong. Waiting for it could take years.
	if s.Wanted != 0 || s.Covered.After(now.Add(clockTolerance)) {
		return now
	}
	return s.Schedule.next(s.Covered)
}

// Begin starts an attempt on a node. The caller has checked Due.
func (s *ScheduleState) Begin(clusterID, node string, now time.Time) Attempt {
	s.Attempts++
	name := fmt.Sprintf("%s-%.8s-%d", now.UTC().Format("20060102T150405Z"), clusterID, s.Attempts)
	s.Running = &Attempt{Place: Place{s.Schedule.Location, name, node}, Number: s.Attempts, Started: Stamp{now, s.Elapsed}}
	return *s.Running
}

// Runs reports whether an attempt is the running one.
func (s *ScheduleState) Runs(a Attempt) bool { return s.Running != nil && s.Running.Place == a.Place }

// Succeed makes the running attempt a backup.
func (s *ScheduleState) Succeed(a Attempt, r Result) error {
	if slices.ContainsFunc(s.Backups, func(b RunRecord) bool { return b.Place == a.Place }) {
		return nil
	}
	if !s.Runs(a) {
		return ErrSuperseded
	}
	s.Backups = slices.Insert(s.Backups, 0, RunRecord{Attempt: a, Result: r})
	s.Running = nil
	s.Covered = a.Started.Time
	s.Streak = 0
	s.Retry = Stamp{}
	if a.Number >= s.Wanted {
		s.Wanted = 0
	}
	return nil
}

// Fail ends the running attempt and delays the next.
func (s *ScheduleState) Fail(a Attempt, cause string, now time.Time) error {
	if !s.Runs(a) {
		return ErrSuperseded
	}
	s.abandon()
	s.noteFailure(a, cause, now)
	if s.Wanted <= a.Number { // else an operator asked for another one meanwhile
		// Waiting as long as the attempt took keeps a slow failure from occupying the nodes.
		delay := max(backoff.Delay(backoffMin, backoffMax, s.Streak-1), min(s.Elapsed-a.Started.Elapsed, slowBackoffMax))
		s.Retry = Stamp{now.Add(delay), s.Elapsed + delay}
	}
	return nil
}

// TakeOver ends the attempt of a former writer, if there is one. The next attempt can start at once.
func (s *ScheduleState) TakeOver(now time.Time) {
	if a := s.Running; a != nil {
		s.abandon()
		s.noteFailure(*a, "interrupted: "+a.Node+" stopped, or was no longer the ring owner", now)
	}
}

// abandon turns the running attempt into garbage. Its writer may go on until its time limit, so
// the name is deleted repeatedly for that long.
func (s *ScheduleState) abandon() {
	if s.Running != nil {
		s.discard(Garbage{s.Running.Place, s.Elapsed + s.Schedule.TimeLimit()})
		s.Running = nil
	}
}

func (s *ScheduleState) holds(b *RunRecord) bool {
	return b.Unavailable == "" && b.HeldUntil > s.Elapsed
}

func (s *ScheduleState) noteFailure(a Attempt, cause string, now time.Time) {
	s.Streak++
	s.Failures = slices.Insert(s.Failures, 0, Failure{a.Number, now, a.Node, Shorten(cause)})
	s.Failures = s.Failures[:min(len(s.Failures), failuresMax)]
}

// Shorten makes one printable line of limited length from an error's text, which may quote a store.
func Shorten(cause string) string {
	cause = strings.Map(func(r rune) rune {
		if !unicode.IsGraphic(r) {
			return ' '
		}
		return r
	}, strings.ReplaceAll(cause, "\n", "; "))
	if len(cause) > causeBytesMax {
		cause = strings.ToValidUTF8(cause[:causeBytesMax], "") + "..."
	}
	return cause
}
