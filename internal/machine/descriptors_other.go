//go:build !unix

package machine

// OpenFilesMax returns [ErrUnsupported]: Windows and WebAssembly have no such limit.
func OpenFilesMax() (uint64, error) { return 0, ErrUnsupported }
