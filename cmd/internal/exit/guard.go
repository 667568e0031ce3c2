package exit

import (
	"os"
	"slices"
	_ "unsafe" // for go:linkname
)

// ForbidSuccess makes os.Exit(0) panic until allow is called. Otherwise a user's handler could end a check as if it had passed.
func ForbidSuccess() (allow func()) {
	setPanicOnExit0(true)
	return func() { setPanicOnExit0(slices.Contains(os.Args, "-test.paniconexit0")) }
}

// setPanicOnExit0 is the switch that 'go test' uses. Go keeps it linkable; see go.dev/issue/67401.
//
//go:linkname setPanicOnExit0 internal/testlog.SetPanicOnExit0
func setPanicOnExit0(bool)
