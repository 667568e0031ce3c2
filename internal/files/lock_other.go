//go:build !unix || aix || solaris

package files

// Lock does nothing: this system cannot lock a directory.
func Lock(string) (unlock func()) { return func() {} }
