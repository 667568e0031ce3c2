// Package checkers tests that users can believe 'sim' and 'chaos': correct programs are sound, every outcome of a handler is in
// the report, and work that still fails at the end fails the run.
//
// With SLOW=1, one program with the examples and all features gets a short run of each. With LONG=1, each example's own
// program runs with default flags, which takes about half an hour on two cores.
package checkers
