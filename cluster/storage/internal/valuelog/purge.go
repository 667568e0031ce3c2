package valuelog

import (
	"context"
	"encoding/binary"
	"slices"
)

// Purge empties the files that may have dead values of some keys, so that only their live values
// remain. It calls pause after each file, and while the disk has no room. It returns the names of the
// files that must be gone before the purge is complete; [Collector.Release] deletes them.
func (c *Collector) Purge(ctx context.Context, concerns func(key []byte) bool, pause func() error) (doomed []string, err error) {
	all, doomed, err := c.beginPurge()
	if err != nil {
		return nil, err
	}
	for _, f := range all {
		for {
			gone, again, err := c.purgeFile(ctx, f, concerns)
			if err == nil && (gone || again) {
				err = pause()
			}
			if err != nil {
				return nil, err
			}
			if gone {
				doomed = append(doomed, fileName(f.number))
			}
			if !again {
				break
			}
		}
	}
	return doomed, nil
}

// beginPurge ends the reuse of the existing files. It returns the files that rows may refer to, and
// the names of all other value files.
func (c *Collector) beginPurge() (inUse []*file, others []string, err error) {
	c.Lock()
	defer c.Unlock()
	c.writer.Lock() // no spare is on its way to a new name
	defer c.writer.Unlock()
	s := &c.log.files
	s.mu.Lock()
	s.purged = s.newest
	spares := s.spares
	s.spares = nil
	s.mu.Unlock()
	for _, f := range spares {
		_ = s.fs.Remove(s.path(f.number)) // the caller waits until it is gone
	}
	inUse = s.inUse()
	names, err := s.fs.List(s.dir)
	return inUse, slices.DeleteFunc(names, func(name string) bool {
		number, ok := fileNumber(name)
		return !ok || slices.ContainsFunc(inUse, func(f *file) bool { return f.number == number })
	}), err
}

// purgeFile retires a file unless it is clean. again reports that the disk had no room for its values.
func (c *Collector) purgeFile(ctx context.Context, f *file, concerns func(key []byte) bool) (gone, again bool, err error) {
	c.Lock()
	defer c.Unlock()
	if f.retired > 0 { // by a sweep
		return true, false, nil
	}
	if clean, err := c.clean(f, concerns); clean || err != nil {
		return false, false, err
	}
	result, err := c.empty(ctx, f, true)
	if err == nil {
		_, err = c.log.files.release(0)
	}
	return result == retired, result != retired, err
}

// clean reports whether a file holds no dead value of the keys that concerns selects: all references of these keys
// are in use, and the file is no longer than its row says. A longer file was reused and ends with older values, or a
// crash has left values there without a reference.
func (c *Collector) clean(f *file, concerns func(key []byte) bool) (bool, error) {
	var length uint64
	err := c.log.ifStored(rowKey(rowFile, f.number), func(row []byte) error {
		length = binary.BigEndian.Uint64(row)
		return nil
	})
	if err != nil || f.size.Load() != length {
		return false, err
	}
	references, err := readReferences(c.log.db, rowReferences, f.number)
	if err != nil {
		return false, err
	}
	references = slices.DeleteFunc(references, func(r reference) bool { return !concerns(r.key) })
	count := len(references)
	live, err := inUse(c.log.db, &c.log.mark, references)
	return len(live) == count, err
}

// Release deletes the emptied files that no reader needs any more.
func (c *Collector) Release() error {
	c.Lock()
	defer c.Unlock()
	_, err := c.log.files.release(0)
	return err
}
