package sched

// frameBytes makes the runtime choose a stack of 16 KiB.
const frameBytes = 10 << 10

// Go runs f on a new goroutine, with a stack that a short goroutine rarely outgrows.
//
// A goroutine starts with 2 KiB, and the runtime doubles its stack several times on the way to a call
// into protobuf or the store. Each time, it walks and adjusts all frames, which can cost more than the
// goroutine's work. An empty stack grows in one cheap step.
func Go(f func()) {
	go func() {
		grow(-1)
		f()
	}()
}

// grow needs the stack for its frame, but returns for a negative index without clearing it.
//
//go:noinline
func grow(i int) byte {
	if i < 0 {
		return 0
	}
	var frame [frameBytes]byte
	return frame[i]
}
