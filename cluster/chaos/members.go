package chaos

import "time"

// awaitMembers waits until the clients that have vanished have left, and all others are connected members. It reports whether
// that happens. The clocks jump from one check of a grace period to the next, because a longer jump counts as an outage.
func (r *run) awaitMembers() bool {
	jumps := jumpsMax
	for since := time.Now(); r.checker != nil && r.checker.CatchUp() == nil; r.pause(r.ctx, pollEvery) {
		difference := r.driver.CompareMembers(r.checker.Members())
		wait := r.checker.NextMemberCheck().Sub(r.clock.Now())
		switch {
		case difference == "":
			return true
		case wait > time.Second && jumps > 0 && r.cfg.forwardsTasks():
			r.jump(wait)
			since = time.Now()
			jumps--
		case time.Since(since) < r.cfg.Patience:
		case wait > 0:
			r.noVerdict = "a grace period outlasted the run: " + difference
			return false
		default:
			r.verifier.violate("the members equal the open connections: after %v, %s", r.cfg.Patience, difference)
			return false
		}
	}
	return true // only the record shows the members, and finalChecks reports its errors
}
