package files

import "errors"

// ErrLocked is the error of [TryLock] if another caller has the lock.
var ErrLocked = errors.New("another process has the lock")
