// Code generated from the exported API of c212614d by internal/dev/released/generate. DO NOT EDIT.

package released

import (
	actors_loop "github.com/ringmaster/ringmaster/actors/loop"
)

func _(v *actors_loop.Loop) {
	var _ func(hook func()) = v.AtPassEnd
	var _ func(hook func()) = v.AtPassStart
	var _ func() string = v.Blocked
	var _ func() = v.Close
	var _ func(pick func(n int) int) = v.Drain
	var _ func() actors_loop.Stay = v.EnterUser
	var _ func(who *actors_loop.Guest) actors_loop.Stay = v.EnterUserAs
	var _ func(f func()) = v.Exclusive
	var _ func(visit uint64) bool = v.HandOff
	var _ func(s actors_loop.Stay) bool = v.LeaveUser
	var _ func(pace func(wakeups int)) = v.Pace
	var _ func() (closed bool) = v.Run
	var _ func(run func()) = v.Schedule
	var _ func(pick func(n int) int) (more bool) = v.Step
	var _ func() int = v.Throughput
	var _ func() = v.Urge
	var _ func() actors_loop.UserDispatcher = v.User
	var _ func() uint64 = v.Visit
}

var _ func(loops []*actors_loop.Loop, pick func(n int) int) (more bool) = actors_loop.StepAll
