package apply

import (
	"slices"

	"github.com/ringmaster/ringmaster/actors/replica/rows"
)

// LeapMin is the difference between clock and measured time from which an entry records a leap; a smaller
// difference is ordinary drift.
const LeapMin = int64(1e9)

// slewShare is the share by which a partition's time slows down while it is ahead of the
// clock: a tenth. A timer of ten seconds then takes eleven, and an error of an hour is gone
// after ten.
const slewShare = 10

// PartitionTime is the time of a partition: handlers see it, entries are stamped with it and timers are due by
// it. It follows the cluster's time but never goes backwards. If the cluster's time is behind, because it was
// corrected or the log was written by a node whose clock was ahead, the partition's time runs a little slower
// until the cluster's time has caught up.
type PartitionTime struct {
	// Shown is the newest time that was read, and At is the steady clock's time of that read.
	Shown, At int64
}

// Read returns the current time by the two clocks.
func (t *PartitionTime) Read(clock, steady int64) int64 {
	passed := max(0, steady-t.At)
	t.Shown, t.At = max(clock, t.Shown+passed-passed/slewShare), steady
	return t.Shown
}

// Now estimates the time of the group's partitions, from the newest applied entry. Only a master
// knows it exactly.
func (s *State) Now() int64 {
	t := PartitionTime{Shown: s.newestTime(), At: s.EffectsAt}
	return t.Read(s.env.ClusterTime(), s.env.Cfg.Steady())
}

// newestTime is the time of the newest applied entry. It decodes no turns.
func (s *State) newestTime() int64 {
	for _, e := range slices.Backward(s.entries) {
		if term, time, err := rows.EffectsTime(e.data); err == nil && term == e.term {
			return time
		}
	}
	return s.Base.GetTime()
}
