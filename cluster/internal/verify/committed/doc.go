// Package committed records the entries that the partitions of a simulated or real cluster commit, and
// checks them.
//
// A [Log] receives each entry when the first replica applies it, and checks at once that
// requests, sends, timers and task results take effect once, in order and not before their
// cause, and that transactions are atomic and serializable.
// At the end of a run it replays all turns, and compares the result with the rows on disk.
// A [Stream] replays each turn at once and forgets old ones, for runs of any length. [Answers]
// compares either with the answers that clients got. All of this needs no code in the behaviors.
package committed
