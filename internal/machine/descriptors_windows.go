package machine

// OpenFilesMax returns [ErrUnsupported]: Windows has no such limit.
func OpenFilesMax() (uint64, error) { return 0, ErrUnsupported }
