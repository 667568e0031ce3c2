package storage

import (
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/ringmaster/ringmaster/cluster/internal/loglimit"
	"github.com/ringmaster/ringmaster/internal/machine"
)

const (
	// descriptorWait is how long a store waits for a descriptor. If they have leaked, only a restart helps.
	descriptorWait  = time.Minute
	nextDescriptors = "raise the limit of open files ('ulimit -n', or LimitNOFILE in a systemd unit), or find the code that keeps them open"
)

// retryingFS waits while the process is out of descriptors. Connections leave a reserve, but users' code may take it.
// Unlike a failed write, such an open has changed nothing, so it is safe to repeat.
type retryingFS struct {
	vfs.FS
	failure  *failure
	warnings loglimit.Limiter[struct{}]
}

func retryOpen[T any](fs *retryingFS, open func() (T, error)) (T, error) {
	opened, err := open()
	if !machine.OutOfDescriptors(err) || !fs.failure.serving.Load() {
		return opened, err
	}
	if fs.warnings.Allow(struct{}{}) {
		fs.failure.log.Warn("the store waits for a file descriptor", "error", err.Error(), "fix", nextDescriptors)
	}
	pause := time.NewTicker(machine.DescriptorPause)
	defer pause.Stop()
	for began := time.Now(); machine.OutOfDescriptors(err) && fs.failure.err() == nil && time.Since(began) < descriptorWait; {
		<-pause.C
		opened, err = open()
	}
	return opened, err
}

// Create implements vfs.FS.
func (fs *retryingFS) Create(name string, category vfs.DiskWriteCategory) (vfs.File, error) {
	return retryOpen(fs, func() (vfs.File, error) { return fs.FS.Create(name, category) })
}

// Open implements vfs.FS.
func (fs *retryingFS) Open(name string, opts ...vfs.OpenOption) (vfs.File, error) {
	return retryOpen(fs, func() (vfs.File, error) { return fs.FS.Open(name, opts...) })
}

// OpenReadWrite implements vfs.FS.
func (fs *retryingFS) OpenReadWrite(name string, category vfs.DiskWriteCategory, opts ...vfs.OpenOption) (vfs.File, error) {
	return retryOpen(fs, func() (vfs.File, error) { return fs.FS.OpenReadWrite(name, category, opts...) })
}

// OpenDir implements vfs.FS.
func (fs *retryingFS) OpenDir(name string) (vfs.File, error) {
	return retryOpen(fs, func() (vfs.File, error) { return fs.FS.OpenDir(name) })
}

// List implements vfs.FS.
func (fs *retryingFS) List(dir string) ([]string, error) {
	return retryOpen(fs, func() ([]string, error) { return fs.FS.List(dir) })
}

// ReuseForWrite implements vfs.FS.
func (fs *retryingFS) ReuseForWrite(oldname, newname string, category vfs.DiskWriteCategory) (vfs.File, error) {
	f, err := fs.FS.ReuseForWrite(oldname, newname, category)
	if machine.OutOfDescriptors(err) { // the file has its new name already
		return fs.OpenReadWrite(newname, category)
	}
	return f, err
}

// Unwrap implements vfs.FS.
func (fs *retryingFS) Unwrap() vfs.FS { return fs.FS }
