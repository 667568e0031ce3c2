package rows

import (
	"maps"
	"strings"
	"sync"

	"github.com/ringmaster/ringmaster/actors/internal/library"
	"github.com/ringmaster/ringmaster/messages"
)

// Overlay holds the writes to one actor's buckets that have not reached the store yet. Its zero value is
// empty. The replica writes it on the loop; a handler that runs past its time limit reads it on another
// goroutine, hence the lock.
//
// A value leaves the overlay only when the store has it. A reader that looks here first and then in the store
// misses nothing.
type Overlay struct {
	mu     sync.Mutex
	writes map[string]overlaid // by bucket, zero byte, key
	sorted library.SortedBuckets
	// cleared hides the store's entries: the actor was deleted.
	cleared *overlaid
}

// overlaid is one write.
type overlaid struct {
	library.Write
	at *uint64 // see Add
}

func overlayKey(bucket string, key []byte) string { return bucket + "\x00" + string(key) }

// Add records the writes of a turn. at is the index of the log entry that carries them, 0 until
// the entry is proposed.
func (o *Overlay) Add(writes []*messages.BucketWrite, at *uint64) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.writes == nil {
		o.writes = map[string]overlaid{}
	}
	for _, w := range writes {
		name := overlayKey(w.GetBucket(), w.GetKey())
		write := library.Write{Value: w.GetValue(), Deleted: w.GetDeleted()}
		o.writes[name] = overlaid{write, at}
		o.sorted.Add(w.GetBucket(), name[len(w.GetBucket())+1:], write)
	}
}

// Clear records the deletion of the actor. at is as for Add.
func (o *Overlay) Clear(at *uint64) {
	o.mu.Lock()
	defer o.mu.Unlock()
	clear(o.writes)
	o.sorted, o.cleared = nil, &overlaid{at: at}
}

// Flushed drops the writes up to an index, which the store now has. It reports whether the
// overlay is empty.
func (o *Overlay) Flushed(index uint64) bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	written := func(w overlaid) bool { return *w.at != 0 && *w.at <= index }
	maps.DeleteFunc(o.writes, func(_ string, w overlaid) bool { return written(w) })
	o.sorted = nil
	if len(o.writes) == 0 {
		o.writes = nil // an empty map keeps its memory for as long as the actor is active
	}
	if o.cleared != nil && written(*o.cleared) {
		o.cleared = nil
	}
	return len(o.writes) == 0 && o.cleared == nil
}

// get looks a key up; known is false if the caller has to ask the store.
func (o *Overlay) get(bucket string, key []byte) (value []byte, found, known bool) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if w, ok := o.writes[overlayKey(bucket, key)]; ok {
		return w.Value, !w.Deleted, true
	}
	return nil, false, o.cleared != nil
}

// scan visits the entries of a bucket, of which stored has those in the store. It ignores later writes.
func (o *Overlay) scan(stored library.ScanFunc, bucket string, from, to []byte, reverse bool, visit func(key, value []byte) bool) error {
	writes, hidden := o.sortedWrites(bucket)
	switch {
	case writes != nil && hidden:
		return writes.Scan(nil, from, to, reverse, visit)
	case writes != nil:
		return writes.Scan(stored, from, to, reverse, visit)
	case hidden:
		return nil
	}
	return stored(bucket, from, to, reverse, visit)
}

// sortedWrites returns the writes to a bucket, and whether the store's entries are hidden. The writes of an overlay
// without any are nil, so that an actor that only reads keeps no memory.
func (o *Overlay) sortedWrites(bucket string) (writes *library.SortedWrites, hidden bool) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if len(o.writes) > 0 {
		writes = o.sorted.Of(bucket, func(yield func(string, library.Write) bool) {
			prefix := overlayKey(bucket, nil)
			for name, w := range o.writes {
				if key, ok := strings.CutPrefix(name, prefix); ok && !yield(key, w.Write) {
					return
				}
			}
		})
	}
	return writes, o.cleared != nil
}
