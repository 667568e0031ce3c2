// Package crashes finds the work that ends a node's process, and holds it so that all other work
// continues. It has no files and no clock of its own: a [Recorder] keeps what must outlive the process.
//
// # Evidence
//
// Normally nothing is recorded, and only tasks carry a label. After a process has ended without
// stopping its node, that node and its peers watch for some minutes: each handler and task gets a slot
// in the recorder and a goroutine label, which the goroutines that it starts inherit. The next start
// weighs what the process left, in [Guard.Recover]:
//
//	3  Go's crash report has the work's label
//	2  the work was the only suspect, and had just begun or the process failed by itself
//	1  the work was the only suspect, but anybody may have killed the process
//	0  the work was one of several suspects
//
// Work is held at a total of 6. Two labeled reports hold it until an operator retries it. Other evidence
// holds it for a growing pause, because os.Exit and kill -9 leave the same traces. Work that finishes is
// cleared. Suspects that keep sharing the blame start apart from each other, until one is left.
//
// If many pieces of work crash in one handler, the whole handler is held for a pause. Otherwise new
// requests could crash nodes without end.
//
// # Sharing
//
// Nodes send each other their records, and merge them in any order. The records are not in the log,
// because they are needed most while crashes have cost the cluster its majority. A lost record costs
// further crashes, and never data.
package crashes
