package sched

// Notify wakes the receiver of a channel with a buffer of one, unless a signal is already pending. It never blocks.
func Notify(c chan<- struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}
