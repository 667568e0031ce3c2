package parity

import (
	"bytes"
	"errors"
	"io"
	"strings"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// pageBytes are written at a time: a file system would have to read the rest of a page, which a bad disk refuses.
const pageBytes = 4 << 10

// Load finds the parity files of a directory before Pebble opens it. Pebble refuses a store with a missing or short table,
// so such a table gets its length back, with zeros for what is lost.
func (p *FS) Load(dir string) error {
	names, err := p.List(dir)
	for _, name := range names {
		table, ok := strings.CutSuffix(p.PathJoin(dir, name), Suffix)
		if !ok {
			continue
		}
		p.found.Store(true)
		p.setSize(table, p.size(table+Suffix))
		if isTable(table) && !p.endsIntact(table) {
			p.repair(table)
		}
		if !isTable(table) || p.size(table) == 0 {
			err = errors.Join(err, p.removeParity(table))
		}
	}
	return err
}

// Check reads a table and its parity file, and repairs whichever is damaged. verify tests the table's own
// checksums, and pace is called with the size of each read. Check returns the error of either function.
func (p *FS) Check(table string, verify func() error, pace func(bytes int) error) error {
	for repaired := false; ; repaired = true {
		repairs := p.repairs.Load()
		computed, err := p.compute(table, pace)
		if err != nil {
			return err
		}
		if computed != nil && bytes.Equal(computed, p.readParity(table)) {
			return nil
		}
		// A table that is intact now, and was not repaired meanwhile, was intact when its parity was computed.
		err = verify()
		if err == nil && computed != nil && p.repairs.Load() == repairs {
			p.writeParity(table, computed)
		}
		if err == nil || repaired {
			return err
		}
		p.repair(table)
	}
}

// compute returns the parity file for the current content of a table; nil if the table cannot be read.
func (p *FS) compute(table string, pace func(bytes int) error) ([]byte, error) {
	f, err := p.FS.Open(table, vfs.SequentialReadsOption)
	if err != nil {
		return nil, nil
	}
	defer f.Close()
	var e encoder
	for chunk := make([]byte, chunkBytes); ; {
		n, readErr := f.ReadAt(chunk, e.length)
		_, _ = e.Write(chunk[:n])
		switch err := pace(n); {
		case err != nil:
			return nil, err
		case errors.Is(readErr, io.EOF):
			return e.finish(), nil
		case readErr != nil:
			return nil, nil
		}
	}
}

// readParity returns the parity file of a table, as far as it can be read.
func (p *FS) readParity(table string) []byte {
	f, err := p.FS.Open(table + Suffix)
	if err != nil {
		return nil
	}
	defer f.Close()
	content := make([]byte, p.size(table+Suffix))
	n, _ := f.ReadAt(content, 0)
	return content[:n]
}

// repair restores what it can of a table. The table's own checksums tell the caller whether that was enough.
func (p *FS) repair(table string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if _, known := p.sizes[table]; !known || !p.host.Writable() {
		return // a table that Pebble has deleted must not come back
	}
	file := p.readParity(table)
	size := p.size(table)
	length, ok := tableLength(file)
	if !ok {
		length = size
	}
	var source io.ReaderAt = bytes.NewReader(nil)
	if f, err := p.FS.Open(table); err == nil {
		defer f.Close()
		source = f
	} else {
		for r := range p.readers {
			if r.path == table {
				source = r.File.(verified).File
			}
		}
	}
	restored := restore(source, length, file)
	if len(restored) == 0 && size >= length {
		return
	}
	err := p.rewrite(table, source, restored, size, length)
	p.repairs.Add(1)
	if err == nil && (len(restored) > 0 || p.endsIntact(table)) {
		p.host.Repaired(table)
	}
}

// rewrite writes the pages of a table that have restored sectors, and those from size up to length.
func (p *FS) rewrite(table string, source io.ReaderAt, restored map[int64][]byte, size, length int64) error {
	f, err := p.OpenReadWrite(table, vfs.WriteCategoryUnspecified)
	if err != nil {
		return err
	}
	pages := map[int64]bool{}
	for index := range restored {
		pages[index*sectorBytes/pageBytes] = true
	}
	page := make([]byte, pageBytes)
	for at := int64(0); at < length && err == nil; at += pageBytes {
		end := min(at+pageBytes, length)
		if !pages[at/pageBytes] && end <= size {
			continue
		}
		readPadded(source, page, at)
		for i := int64(0); i < pageBytes; i += sectorBytes {
			copy(page[i:], restored[(at+i)/sectorBytes])
		}
		_, err = f.WriteAt(page[:end-at], at)
	}
	err = errors.Join(err, f.SyncData(), f.Close())
	if err != nil || size > 0 {
		return err
	}
	dir, err := p.OpenDir(p.PathDir(table))
	if err != nil {
		return err
	}
	return errors.Join(dir.Sync(), dir.Close())
}
