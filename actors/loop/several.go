package loop

import "slices"

// Exclusive runs f on the caller's goroutine, while the loop runs no mailbox and no hook. User code may run
// meanwhile, as it may after a hand-off. Only the first loop of a node may call it, and only for the other loops.
func (l *Loop) Exclusive(f func()) {
	l.engine.Lock()
	defer l.engine.Unlock()
	f()
}

// StepAll is Step for the loops of a node. Their passes overlap, as they do on several cores: pick
// also chooses the loop that runs the next mailbox.
func StepAll(loops []*Loop, pick func(n int) int) (more bool) {
	if len(loops) == 1 {
		return loops[0].Step(pick)
	}
	hasWork := func(l *Loop) bool { return l.pending() > 0 }
	var passing []*Loop
	for _, l := range loops {
		if hasWork(l) {
			l.runHooks(l.starts)
			passing = append(passing, l)
		}
	}
	for wakeups := 0; len(passing) > 0; wakeups++ {
		i := pick(len(passing))
		if l := passing[i]; wakeups >= wakeupsMax || !l.runNext(l.owner.Load(), pick) {
			l.endPass(false)
			passing = slices.Delete(passing, i, i+1)
		}
	}
	return slices.ContainsFunc(loops, hasWork)
}
