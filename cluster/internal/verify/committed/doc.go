// Package committed records the entries that the partitions of a simulated cluster commit, and
// checks them.
//
// A [Log] receives each entry when the first replica applies it, and checks at once that
// requests, sends, timers and task results take effect once, in order and not before their
// cause. At the end of a run it replays all turns, and compares the result with the answers
// that clients got and with the rows on disk. All of this needs no code in the behaviors.
package committed
