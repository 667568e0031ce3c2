package replica

import "github.com/ringmaster/ringmaster/actors/replica/rows"

// sized is a Store that can estimate the size of a range of rows. Without it a replica's
// report counts its log only.
type sized interface {
	EstimateBytes(from, to []byte) (uint64, error)
}

// sizeTicks is how long an estimate is used.
const sizeTicks = 200

// size estimates the bytes that the replica takes in the store.
func (r *Replica) size() uint64 {
	if s, ok := r.env.Cfg.Store.(sized); ok && (r.rows.sizedAt == 0 || r.env.Tick-r.rows.sizedAt >= sizeTicks) {
		r.estimate(s)
	}
	total := uint64(r.log.bytes)
	for _, pt := range r.partitions() {
		total += pt.bytes
	}
	return total
}

// estimate updates the sizes of the partitions. That may read the disk, so it runs in the
// background, except for the first time: the ring owner starts many moves at once for groups
// that seem empty.
func (r *Replica) estimate(s sized) {
	partitions, generation := r.partitions(), r.rows.base.GetGeneration()
	sizes := map[*partition]uint64{}
	read := func() {
		for _, pt := range partitions {
			if n, err := s.EstimateBytes(rows.SpaceSpan(rows.Space(generation, pt.number))); err == nil {
				sizes[pt] = n
			}
		}
	}
	keep := func() {
		for pt, n := range sizes {
			pt.bytes = n
		}
	}
	if r.rows.sizedAt == 0 || r.env.Cfg.Background == nil {
		read()
		keep()
	} else {
		r.host.background(read, keep)
	}
	r.rows.sizedAt = max(r.env.Tick, 1)
}
