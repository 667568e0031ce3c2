// Package sched starts, pauses and limits goroutines. The engine has no goroutines and does not import it.
package sched
