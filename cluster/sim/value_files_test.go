package sim

import (
	"bytes"
	"errors"
	"io"
	"path"
	"strings"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/ringmaster/ringmaster/actors/node"
	"github.com/ringmaster/ringmaster/cluster/sim/internal/machine"
	"github.com/ringmaster/ringmaster/messages"
)

// valueDisk is a real store with value files. The test decides when it checks and collects them.
type valueDisk struct{ *pebble }

func newValueDisk(index int) (Engine, error) {
	e, err := newPebble(index)
	if err != nil {
		return nil, err
	}
	d := valueDisk{e.(*pebble)}
	return d, d.UpdateIdentity(func(id *messages.Identity) { id.Level = node.Level })
}

// valueDiskOf returns the disk of a host that has started at least once.
func valueDiskOf(h *machine.Host) valueDisk { return h.Disk.Engine().(valueEngine).Engine.(valueDisk) }

func (valueDisk) AcceptsSplices() {}

func (d valueDisk) Crash(lose int) (Engine, error) {
	e, err := d.pebble.Crash(lose)
	if err != nil {
		return nil, err
	}
	return valueDisk{e.(*pebble)}, nil
}

// files returns the paths of the value files.
func (d valueDisk) files() (paths []string, err error) {
	const dir = "node"
	names, err := d.disk.FS().List(dir)
	for _, name := range names {
		if strings.HasSuffix(name, ".val") {
			paths = append(paths, path.Join(dir, name))
		}
	}
	return paths, err
}

// flip flips a bit in each occurrence of a text in the value files, and reports whether it found one.
// Where a value is stored varies between runs of a seed, but which rows contain the text does not.
func (d valueDisk) flip(text []byte) (found bool, err error) {
	paths, err := d.files()
	for _, name := range paths {
		f, failed := d.disk.FS().OpenReadWrite(name, vfs.WriteCategoryUnspecified)
		if failed != nil {
			return found, failed
		}
		data, failed := io.ReadAll(f)
		for at := bytes.Index(data, text); at >= 0 && failed == nil; at = bytes.Index(data, text) {
			data[at], found = data[at]^1, true
			_, failed = f.WriteAt(data[at:at+1], int64(at))
		}
		err = errors.Join(err, failed, f.Sync(), f.Close())
	}
	return found, err
}

// check runs a whole pass of the disk check.
func (d valueDisk) check() error {
	for {
		if ended, err := d.CheckStep(); ended || err != nil {
			return err
		}
	}
}
