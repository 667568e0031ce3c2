package backups

import (
	"cmp"
	"slices"
	"time"
)

// listMax limits the backups and the garbage that the state remembers. The oldest entries beyond
// it are forgotten, and their files stay.
const listMax = 2 * KeepMax

// Garbage is a backup that retention has removed, or what a failed attempt has left.
type Garbage struct {
	Place
	// Until is the elapsed time up to which a writer may still add files.
	Until time.Duration `json:"until,omitempty"`
}

func (s *ScheduleState) discard(g Garbage) {
	s.Garbage = append(s.Garbage, g)
	s.Garbage = s.Garbage[max(0, len(s.Garbage)-listMax):]
}

// Inventory is the result of listing a location and deleting its garbage.
type Inventory struct {
	// Unavailable maps each backup that was looked for to the reason why it was not found, or to "".
	Unavailable map[Place]string
	// Deleted is the garbage that is gone.
	Deleted map[Place]bool
	// Error is why the location could not be listed, or garbage could not be deleted.
	Error string
}

// Reconcile records an inventory and applies the retention rules. It reports whether that made
// new garbage.
//
// The rules apply only if the inventory covers all backups in the location. So nothing is deleted
// in favor of a backup that is gone.
func (s *ScheduleState) Reconcile(inv Inventory) (pruned bool) {
	s.PruneError = Shorten(inv.Error)
	s.Garbage = slices.DeleteFunc(s.Garbage, func(g Garbage) bool { return inv.Deleted[g.Place] && s.Elapsed >= g.Until })
	covered := s.Schedule != nil
	for i := range s.Backups {
		b := &s.Backups[i]
		if why, ok := inv.Unavailable[b.Place]; ok {
			b.Unavailable = Shorten(why)
		} else if s.current(b) {
			covered = false
		}
	}
	if covered {
		pruned = s.retain()
	}
	s.Backups = s.Backups[:min(len(s.Backups), listMax)]
	return pruned
}

// retain moves the backups that the rules do not keep to the garbage.
func (s *ScheduleState) retain() (pruned bool) {
	keep := cmp.Or(s.Schedule.Keep, KeepMax)
	maxAge := s.Schedule.MaxAge()
	var kept []RunRecord
	newer, haveGood := 0, false
	// superseded is when the next good backup began.
	superseded := s.Elapsed
	for _, b := range s.Backups {
		if !s.current(&b) {
			kept = append(kept, b)
			continue
		}
		age := s.Elapsed - b.Started.Elapsed
		if b.Base.Running && !b.Partial { // with the archive, it restores every time up to the next backup
			age = s.Elapsed - superseded
		}
		if b.good() {
			superseded = b.Started.Elapsed
		}
		expired := newer >= keep || (maxAge > 0 && age > maxAge)
		// The newest backup stays, and so does every complete one up to the last good one: an
		// unavailable one may return.
		if expired && !s.holds(&b) && newer > 0 && (haveGood || b.Partial) {
			s.discard(Garbage{Place: b.Place})
			pruned = true
			continue
		}
		kept = append(kept, b)
		if b.Unavailable == "" {
			newer++
		}
		haveGood = haveGood || b.good()
	}
	s.Backups = kept
	return pruned
}

// current reports whether a backup is in the schedule's location. Others are left alone.
func (s *ScheduleState) current(b *RunRecord) bool {
	return s.Schedule != nil && b.Location == s.Schedule.Location
}

func (b *RunRecord) good() bool { return !b.Partial && b.Unavailable == "" }

// lastGood returns the newest backup in the schedule's location that is complete and available,
// or nil.
func (s *ScheduleState) lastGood() *RunRecord {
	for i := range s.Backups {
		if b := &s.Backups[i]; s.current(b) && b.good() {
			return b
		}
	}
	return nil
}
