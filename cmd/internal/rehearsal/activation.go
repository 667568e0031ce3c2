package rehearsal

// activationCheck activates every actor, which runs its upgrades.
func (r *Rehearsal) activationCheck() Check {
	return Check{Actor: func(a *Actor) {
		if a.Behavior == nil || !a.worker.runsCode(a) {
			return
		}
		var err error
		a.Limit(Problem{Check: "activation", Severity: Breaks, Text: "The activation hangs."}, func() {
			a.Activation, err = a.Behavior.Activate(a.ID, a.Stored(), a.Buckets)
		})
		if err != nil {
			a.Report(Problem{Check: "activation", Severity: Breaks, Text: "The activation fails."}, err.Error())
		}
		a.Upgraded = a.Row.GetState()
	}}
}
