package cluster

import "sync"

// failure keeps the first fatal error of a node. During the start, the error makes Start fail.
// Afterwards, it stops the node.
type failure struct {
	// happened is closed when err is set.
	happened chan struct{}

	mu  sync.Mutex
	err error
	// stop is set once the node has started.
	stop func(error)
}

func (f *failure) get() error {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.err
}

// fail reports a fatal error of a part. It does not block.
func (f *failure) fail(err error) {
	if stop := f.record(err); stop != nil {
		stop(err)
	}
}

// record keeps an error if it is the first. It then returns the function passed to arm, if any.
func (f *failure) record(err error) (stop func(error)) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.err != nil {
		return nil
	}
	f.err = err
	close(f.happened)
	return f.stop
}

// arm makes the first failure call stop, or returns that failure if it has already happened.
func (f *failure) arm(stop func(error)) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.stop = stop
	return f.err
}
