// Package loop is part of the engine: it runs actors on one goroutine, in passes. A small node has one
// loop for all its actors. A large one has further loops for its groups; see package node.
//
// Loop is a protoactor dispatcher. Each pass has this order:
//
//  1. It drains the mailboxes that have messages, one after the other, until none is left, it
//     has run a limited number of them, or it has lasted for several calls of [Loop.Urge].
//  2. It runs the end-of-pass hooks. They process what all actors produced, together: one write
//     to the disk, one frame for each peer.
//  3. It calls the function set by [Loop.Pace], which may sleep to collect more work.
//
// It guarantees:
//
//  1. Two actors of a loop never run at the same time, so they can share the loop's data without
//     locks. The exception is a handler that has blocked and lost the loop.
//  2. The hooks see everything that the pass produced.
//  3. After each hand-off and each call of [Loop.Urge], the engine's own actors run before any
//     more user code. If they take a whole pass, user code gets the next one, so neither starves.
//
// It assumes that the engine's actors and the hooks never block, and that user code runs between
// [Loop.EnterUser] and [Loop.LeaveUser]. In production one goroutine calls Run. A simulation
// calls Drain and chooses the order of the mailboxes.
//
// Short handlers run on the loop as well, because passing each turn to another goroutine and back
// costs more than a typical handler. If a handler blocks, the caller of HandOff starts another
// goroutine with Run, where the loop continues; the blocked goroutine ends with its handler. So a
// slow handler delays only its own actor. Many such handlers in a row could still delay the
// engine's heartbeats. Actors that run user code are therefore scheduled through User, and wait
// while the engine has priority.
package loop
