// Package consistency is part of the engine: it checks whether the answers that clients got are
// linearizable: some order of their operations, one after the other, explains every answer, and
// no operation comes before one that had ended when it began.
//
// The model is the behavior itself. A handler is a function from a state and a request to a
// new state and a reply, so nobody writes a second implementation for the check. This holds
// for behaviors whose answers depend on state and request alone; [NotCheckable] finds those
// that read the clock or draw random numbers.
//
// Package sim checks the histories of simulated clusters this way, package chaos those of
// real processes.
package consistency
