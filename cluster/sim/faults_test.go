package sim

import (
	"slices"
	"testing"
)

// The constants repeat the names of classes, so that the documentation shows their values.
func TestFaultConstantsNameClasses(t *testing.T) {
	for _, name := range []string{
		FaultCrash, FaultPowerLoss, FaultCrashPoint, FaultStallPoint, FaultErrorPoint, FaultSplit, FaultPause, FaultWeather,
	} {
		if !slices.Contains(Classes(), name) {
			t.Errorf("there is no fault class %q", name)
		}
	}
}
