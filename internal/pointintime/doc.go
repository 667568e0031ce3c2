// Package pointintime computes the state of a cluster at any time from a base backup and the archive of the log. The
// result has the form of a backup.
//
// A replay reads the segments once, and passes their entries through three steps:
//
//  1. logs.go drops duplicates and the entries after the time, and finds gaps.
//  2. cut.go holds an entry back until the entries of other groups that it depends on have passed.
//  3. replay.go applies the entries to a temporary store, with the code of the replicas.
//
// It guarantees:
//
//   - The result has every change up to [State].Reached, and none after the requested time.
//   - The result is a consistent cut: every received send was sent, and every send is received or in its outbox.
//     If it has a turn of a transaction, it has the others too, at least as prepared turns.
//   - The same time gives the same rows and the same ID, so an interrupted restore can continue.
//   - Memory grows neither with the archive nor with the rows. Temporary files are unreadable once the process ends.
package pointintime
