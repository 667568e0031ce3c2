package sim

import (
	"time"

	"github.com/ringmaster/ringmaster/cluster/sim/internal/faults"
)

// Faults selects the faults of a run's first phase and their frequency. The zero value
// injects none.
type Faults struct {
	// Swarm draws fault classes and their intervals from the seed, so that every seed has
	// another mix.
	Swarm bool
	// Every is the mean time between two faults of a class, by the names of Classes. It
	// overrides what Swarm draws; 0 disables a class.
	Every map[string]time.Duration
	// Only, if not nil, injects only the faults with these names; see FaultRecord. They are
	// the same as without Only.
	Only []string
}

// Swarm returns random faults, drawn from the seed.
func Swarm() Faults { return Faults{Swarm: true} }

// FaultRecord is one injected fault.
type FaultRecord struct {
	At time.Duration `json:"at"`
	// Name is the class and a number, such as crash.3. It names the same fault in every run
	// of a seed. It is empty if another fault caused this one.
	Name  string `json:"name,omitempty"`
	Class string `json:"class"`
	What  string `json:"what"`
}

// Classes returns the names of all fault classes.
func Classes() []string { return faults.Classes() }

// Names of fault classes and of faults that follow from others.
const (
	FaultCrash      = "crash"
	FaultPowerLoss  = "power-loss"
	FaultCrashPoint = "crash-point"
	// FaultStallPoint stalls a node in the middle of an operation, FaultErrorPoint makes
	// steps of it fail.
	FaultStallPoint = "stall-point"
	FaultErrorPoint = "error-point"
	FaultSplit      = "split"
	FaultPause      = "pause"
	FaultWeather    = "weather"
	// FaultMoveCrash is the crash of a node at a step of a move; see CrashPoint.
	FaultMoveCrash = "move-crash"
)
