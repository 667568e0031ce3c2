package logqueue

// CatchBrokenPipes does nothing, because WebAssembly has no signals.
func CatchBrokenPipes() (stop func()) { return func() {} }
