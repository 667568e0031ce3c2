package rehearsal

// Release is the part of a [Report] that compares the program with the one that wrote the backup.
type Release struct{}

// releaseChecks returns the checks that make that comparison.
func (r *Rehearsal) releaseChecks() []Check { return nil }
