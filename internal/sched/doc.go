// Package sched starts, pauses and limits goroutines, and keeps those in virtual time away from sockets. The engine has no
// goroutines and does not import it.
package sched
