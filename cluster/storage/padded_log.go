package storage

import "github.com/cockroachdb/pebble/v2/vfs"

const (
	// paddingBytes is how many zeros a log gets at a time.
	paddingBytes = 256 << 10
	pageBytes    = 4 << 10
	// smallSync is the largest sync for which padding pays off: padded bytes are written twice.
	smallSync = 16 << 10
	// unpaddedSyncs small syncs come before any padding, so a padded log always has a durable record.
	unpaddedSyncs = 16
)

// paddedLog writes zeros ahead of a write-ahead log. A sync that extends a file must also write
// its metadata, which takes about as long again. Pebble treats the zeros like the old content
// of a reused log: they mark its end.
type paddedLog struct {
	vfs.File
	// end is where the next record goes, synced the end at the last sync, and size the end of the
	// newest padding: synced <= end, and size <= end + paddingBytes.
	end, synced, size int64
	smallSyncs        int
}

// Write implements vfs.File.
func (f *paddedLog) Write(p []byte) (int, error) {
	n, err := f.File.Write(p)
	f.end += int64(n)
	return n, err
}

// Preallocate implements vfs.File, and does nothing. Pebble would allocate more than a memtable for
// each log, although a sync of such space must still write metadata.
func (f *paddedLog) Preallocate(_, _ int64) error { return nil }

// SyncData implements vfs.File.
func (f *paddedLog) SyncData() error {
	if added := f.end - f.synced; added > 0 && added <= smallSync {
		f.smallSyncs++
		if f.smallSyncs > unpaddedSyncs && f.end > f.size {
			if err := f.pad(); err != nil {
				return err
			}
		}
	}
	f.synced = f.end
	return f.File.SyncData()
}

// pad writes the zeros a page at a time. After one large write, Linux would keep them in a large folio, and treat all of
// it as changed at each sync.
func (f *paddedLog) pad() error {
	for f.size = f.end; f.size+pageBytes <= f.end+paddingBytes; {
		n, err := f.WriteAt(padding[f.size%pageBytes:], f.size)
		f.size += int64(n)
		if err != nil {
			return err
		}
	}
	return nil
}

// padding is only read.
var padding [pageBytes]byte
