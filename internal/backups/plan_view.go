package backups

import "time"

// The paths of the API. Each returns a [View].
const (
	// Path shows the schedule and its backups.
	Path = "/v1/backups"
	// SchedulePath takes a [SetRequest] with POST, and deletes the schedule with DELETE.
	SchedulePath = Path + "/schedule"
	// RunPath requests a backup.
	RunPath = Path + "/run"
)

// A run is overdue after one more period, but within these bounds.
const (
	graceMin = time.Minute
	graceMax = time.Hour
)

// SetRequest replaces the schedule.
type SetRequest struct {
	Schedule
	// Force sets it even if nodes cannot use the location.
	Force bool `json:"force,omitempty"`
}

// View describes the schedule and its backups. Without a schedule it is empty.
type View struct {
	Schedule *Schedule `json:"schedule,omitempty"`
	// NextRun is when the next attempt starts; zero while one is running.
	NextRun time.Time `json:"next_run,omitzero"`
	Running *Progress `json:"running,omitempty"`
	// LastGood is the newest complete backup that is available.
	LastGood *Backup `json:"last_good,omitempty"`
	// AgeMillis is its age. Without one, it is the time since the location was set.
	AgeMillis int64 `json:"last_good_age_ms"`
	// Overdue means that a run should have replaced the last good backup by now.
	Overdue bool `json:"overdue,omitempty"`
	// Backups and Failures begin with the newest.
	Backups  []Backup  `json:"backups"`
	Failures []Failure `json:"failures"`
	// FailuresInARow counts the failures since the last success.
	FailuresInARow int `json:"failures_in_a_row"`
	// PruneError is why old backups could not be listed or deleted.
	PruneError string `json:"prune_error,omitempty"`
	// Archive is nil unless the schedule archives the log.
	Archive *ArchiveView `json:"archive,omitempty"`
	// Role is the cluster's role in the location; empty if the ring owner does not answer.
	Role Role `json:"role,omitempty"`
	// Abandoning means that the location has a history that the cluster has left, and that no new one has begun there.
	Abandoning bool `json:"abandoning,omitempty"`
	// WentBack is when such a new history last began. Earlier backups and chains do not expire.
	WentBack time.Time `json:"went_back,omitzero"`
	// Wanted is the lowest number of an attempt that satisfies the request that was answered.
	Wanted uint64 `json:"wanted,omitempty"`
	// Warnings are the findings of the check when a schedule is set.
	Warnings []string `json:"warnings,omitempty"`
}

// Progress describes the running attempt.
type Progress struct {
	Number  uint64    `json:"number"`
	Name    string    `json:"name"`
	Node    string    `json:"node"`
	Started time.Time `json:"started"`
	// Phase is "checking", "writing" or "verifying"; empty if the writer does not answer.
	Phase string `json:"phase,omitempty"`
	// Bytes counts the bytes of the current phase so far.
	Bytes uint64 `json:"bytes"`
}

// Backup describes a backup that counts.
type Backup struct {
	Number uint64 `json:"number"`
	Place
	// URL is the argument for 'ringmaster restore'.
	URL string `json:"url"`
	Result
	// Unavailable is why it could not be found when the location was last listed.
	Unavailable string `json:"unavailable,omitempty"`
	// Held means that it does not expire yet, because the cluster may be a clone.
	Held bool `json:"held,omitempty"`
}

// View describes the state. join makes the URL of a backup.
func (s *ScheduleState) View(now time.Time, join func(location, name string) string) *View {
	v := &View{Schedule: s.Schedule, Backups: []Backup{}, Failures: []Failure{}}
	if s.Schedule == nil {
		return v
	}
	v.Failures = append(v.Failures, s.Failures...)
	v.FailuresInARow, v.PruneError = s.Streak, s.PruneError
	if o := &s.Ownership; o.Location == s.Schedule.Location {
		v.Abandoning, v.WentBack = o.Abandoning, o.WentBack
	}
	good := s.lastGood()
	since := Stamp{s.Since, s.Elapsed}
	for i := range s.Backups {
		b := &s.Backups[i]
		if !s.current(b) {
			continue
		}
		shown := Backup{b.Number, b.Place, join(b.Location, b.Name), b.Result, b.Unavailable, s.holds(b)}
		v.Backups = append(v.Backups, shown)
		if b == good {
			v.LastGood, since = &shown, b.Started
		}
	}
	// The clock may have gone back, and measured time lacks the cluster's downtime.
	age := max(now.Sub(since.Time), s.Elapsed-since.Elapsed)
	v.AgeMillis = age.Milliseconds()
	if a := s.Running; a != nil {
		v.Running = &Progress{Number: a.Number, Name: a.Name, Node: a.Node, Started: a.Started.Time}
	} else {
		v.NextRun = s.scheduled(now)
		if v.NextRun.Before(now) || s.Retry.Elapsed > s.Elapsed {
			v.NextRun = now.Add(max(0, s.Retry.Elapsed-s.Elapsed))
		}
	}
	// A large backup may take long. Its time limit ends it.
	firstTry := s.Running != nil && s.Streak == 0
	v.Overdue = !firstTry && age > s.allowedAge(since.Time, good != nil)
	return v
}

// allowedAge returns how old the last good backup may get. If none exists, since is when the
// first one was due.
func (s *ScheduleState) allowedAge(since time.Time, exists bool) time.Duration {
	next := s.Schedule.next(since)
	grace := min(max(s.Schedule.next(next).Sub(next), graceMin), graceMax)
	if !exists {
		return grace
	}
	return next.Sub(since) + grace
}
