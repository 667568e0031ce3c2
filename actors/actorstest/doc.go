// Package actorstest runs behaviors in memory, without a cluster, for unit tests that take
// microseconds. A [World] holds the actors of some behaviors. The test controls everything that
// a cluster does on its own: it delivers sends, runs tasks, passivates actors and lets time
// pass.
//
//	w := actorstest.New(t, bank.Behavior())
//	_, err := bank.Open.Call(t.Context(), w, "alice", &pb.OpenRequest{Deposit: 10})
//	_, err = bank.Transfer.Call(t.Context(), w, "alice", &pb.TransferRequest{To: "bob", Amount: 4})
//	w.Settle() // bob has no account: the credit is rejected, and alice gets a refund
//
// A World is an [actors.Directory]: tests call commands and queries as on a cluster, and can
// also use functions such as [actors.Inspect].
//
// # Waiting
//
// While [actors.Query.WaitUntil] or [actors.Query.Live] waits, the World works as a cluster would,
// one step at a time: it delivers a send, or else runs a task, or else lets time pass until the next
// timer or retry. It stops as soon as the reply changes. If nothing is left to do, the wait ends with
// an error. [World.After] lets a test act during the wait.
//
// # Workflows
//
// A workflow's Execute and Wait are such waits, so a run of 30 days ends in one call. A wait for a run
// that is parked, or that nothing can end, fails the test with the step and the reason. [Fake] replaces
// a task's function, [World.Deploy] changes the code under open runs, and [Explore] repeats a scenario
// with each fault at each step.
//
// # What is the same as on a cluster
//
//  1. Handlers run on the same [actors.Activation] as on a node, with the same limits and error
//     texts. Only a node counts index entries toward the size of a turn.
//  2. A turn takes effect as a whole or not at all. After a panic, the caller gets CodeFailed, and
//     the actor restarts from its stored state.
//  3. States are encoded and decoded whenever an actor is activated; see [World.Passivate] and
//     [World.Restart].
//  4. Sends between two actors arrive in order and take effect once. The sender gets the reply if it
//     used ReplyTo, and a rejection if it used IfRejected. Such a send also ends as rejected after
//     eight failures of the receiver.
//  5. A send that no behavior can take fails its turn: to a method that the receiver's kind does not
//     have and, after [World.Complete], to a kind that New was not given.
//  6. Tasks follow their [actors.TaskPolicy], report progress and can be canceled. They run one at a
//     time; see [World.RunTask] and [World.InterruptTask].
//  7. A turn and its [actors.Atomic] sends take effect together or not at all, before the call returns.
//     New must be given the behaviors of all receivers. [actors.ReadTogether] reads one moment.
//  8. Members join, broadcast and leave; see [World.Join].
//
// # Failing work
//
// Like a cluster, a World keeps any other send, topic message, timer or task result whose handler has failed eight
// times, and tries it again after each change. If it still fails at the end of the test, the test fails. A test that
// causes this on purpose ends the work with [World.DeleteActor], or a send with [World.Reject].
//
// A parked run, and a task or compensation that is retried without a limit and has failed eight times, also fail the
// test at its end, unless the test has seen them: through a query of the run, or through [World.Tasks].
//
// # What is missing
//
// Outside of Explore, nothing fails on its own. There are no network errors, no failovers and no calls
// with an unknown outcome. Package cluster/sim tests these faults, with the same behaviors on whole
// simulated clusters. Turns never overlap and are never slow, so time limits, idle times and back-off
// do not apply. Neither do the limits of [actors.Limit] and [actors.LimitBy]. Transactions never conflict,
// so their handlers run once.
//
// Time starts at [Start], and only [World.Advance], [World.Downtime], waiting, and the retries and
// timeouts of tasks change it. Random numbers come from a fixed seed, so a test has the same result
// every time.
package actorstest
