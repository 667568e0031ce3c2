// Package overview is part of the engine: it merges what the nodes of a cluster report into the
// live data of the dashboard.
//
// A node does this only while it has viewers, and once for all viewers: every second, and
// soon after a link breaks or a master changes. Viewers receive a snapshot, then the
// differences. A viewer that reads too slowly is disconnected, and continues with what it missed
// or a new snapshot.
package overview
