// Package inspectcmd has the commands that show the state of a cluster and follow its events.
// None of them changes anything.
package inspectcmd
