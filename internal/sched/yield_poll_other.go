//go:build !unix

package sched

// poll does nothing: the runtime can't wait for a pipe here.
func poll() {}
