package shared

// RecentWork counts the work in progress that began in the last slotTicks.
type RecentWork struct {
	// began counts the work by the tick of its start, up to tick. sum is their sum.
	began [slotTicks]int
	tick  uint64
	sum   int
}

// Count returns the amount at the current tick.
func (w *RecentWork) Count(tick uint64) int {
	for w.tick < tick && w.sum > 0 {
		w.tick++
		w.sum -= w.began[w.tick%slotTicks]
		w.began[w.tick%slotTicks] = 0
	}
	w.tick = tick
	return w.sum
}

// Add counts work that begins at the current tick.
func (w *RecentWork) Add(tick uint64, count int) {
	w.sum = w.Count(tick) + count
	w.began[tick%slotTicks] += count
}

// Remove stops counting work that began at a tick, unless it has expired.
func (w *RecentWork) Remove(tick uint64, count int) {
	if w.tick-tick < slotTicks {
		w.began[tick%slotTicks] -= count
		w.sum -= count
	}
}
