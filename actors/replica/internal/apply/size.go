package apply

import "github.com/ringmaster/ringmaster/actors/replica/rows"

// sized is a Store that can estimate the size of a range of rows. Without it a replica's
// report counts its log only.
type sized interface {
	EstimateBytes(from, to []byte) (uint64, error)
}

// sizeTicks is how long an estimate is used: ten seconds by default, because it may read the disk.
const sizeTicks = 200

// Size estimates the bytes of the group's rows in the store. background runs its first function on another
// goroutine, and then its second function on the loop.
func (s *State) Size(background func(read, then func())) (total uint64) {
	if store, ok := s.env.Cfg.Store.(sized); ok && (s.sizedAt == 0 || s.env.Tick-s.sizedAt >= sizeTicks) {
		s.estimate(store, background)
	}
	for _, pt := range s.Partitions() {
		total += pt.Bytes
	}
	return total
}

// estimate updates the sizes of the partitions. That may read the disk, so it runs in the
// background, except for the first time: the ring owner starts many moves at once for groups
// that seem empty.
func (s *State) estimate(store sized, background func(read, then func())) {
	partitions := s.Partitions()
	sizes := map[*Partition]uint64{}
	read := func() {
		for _, pt := range partitions {
			if n, err := store.EstimateBytes(rows.SpaceSpan(pt.Space)); err == nil {
				sizes[pt] = n
			}
		}
	}
	keep := func() {
		for pt, n := range sizes {
			pt.Bytes = n
		}
	}
	if s.sizedAt == 0 || s.env.Cfg.Background == nil {
		read()
		keep()
	} else {
		background(read, keep)
	}
	s.sizedAt = max(s.env.Tick, 1)
}
