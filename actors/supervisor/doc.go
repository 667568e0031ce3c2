// Package supervisor is part of the engine: it restarts the failed actors of a node.
//
// It guarantees:
//
//  1. A failed child is never resumed or restarted in place. It is stopped completely, with all
//     its own children, before a new child takes its name.
//  2. A child is restarted at most Policy.Intensity times within Policy.Period, as in Erlang.
//     Unlike in Erlang, the waits between restarts grow, so that an external problem has time to
//     disappear.
//  3. Giving up is a message to an actor that can react ([Report]), never an escalation.
//
// It assumes that a child can rebuild itself from durable state, and that the parent passes every
// message to [Children.Handle]. That includes call.Tick, since actors have no timers.
//
// After a failure, the [Strategy] counts it, stops the child and sends the parent a [Failed] with
// the time of the restart. The parent spawns the child again at the first tick after that time at which
// the old process has ended. If that process has not ended within Policy.StopWithin, the parent gives
// up.
//
// protoactor's own strategies are not used because of three defects: their "exponential" backoff
// is linear and never ends, a restart that reaches a stopping child revives it, and an escalation
// at the top ends the process.
//
// Supervisors multiply: a parent with intensity 10 over children with intensity 10 allows 100
// restarts. Keep the product small.
package supervisor
