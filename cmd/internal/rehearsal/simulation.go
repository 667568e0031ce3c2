package rehearsal

// Simulation is the result of running the scenarios on a sample of the backup.
type Simulation struct{}
