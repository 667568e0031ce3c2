// Package history keeps others correct when a log goes back.
//
// A recovery, a cut log, a restored snapshot of a disk and a cloned machine all end one history of a group's log and start
// another. The new history repeats the indexes, terms and counters of the old one, which other groups, clients and
// stores still remember. Its master cannot know that: a restored disk looks like a restart.
//
// But a log can go back only between two masterships, and time does not repeat. So every mastership is an era, named
// by its time, and any era may start another history:
//
//   - Numbers that other groups remember start afresh in each era; see [Skip].
//   - Whoever remembers a place in a log also keeps the log's time. [Left] compares such a mark with the log's eras.
//
// A replica remembers its log itself. If its master has replaced a committed entry, package consensus gives the replica up.
package history
