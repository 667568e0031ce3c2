//go:build !unix

package netyield

// poll does nothing: the runtime can't wait for a pipe here.
func poll() {}
