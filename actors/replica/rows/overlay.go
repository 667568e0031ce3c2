package rows

import (
	"bytes"
	"maps"
	"slices"
	"strings"
	"sync"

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
	// cleared hides the store's entries: the actor was deleted.
	cleared *overlaid
}

// overlaid is one write.
type overlaid struct {
	value []byte
	gone  bool
	at    *uint64 // see Add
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
		o.writes[overlayKey(w.GetBucket(), w.GetKey())] = overlaid{value: w.GetValue(), gone: w.GetDeleted(), at: at}
	}
}

// Clear records the deletion of the actor. at is as for Add.
func (o *Overlay) Clear(at *uint64) {
	o.mu.Lock()
	defer o.mu.Unlock()
	clear(o.writes)
	o.cleared = &overlaid{at: at}
}

// Flushed drops the writes up to an index, which the store now has. It reports whether the
// overlay is empty.
func (o *Overlay) Flushed(index uint64) bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	written := func(w overlaid) bool { return *w.at != 0 && *w.at <= index }
	maps.DeleteFunc(o.writes, func(_ string, w overlaid) bool { return written(w) })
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
		return w.value, !w.gone, true
	}
	return nil, false, o.cleared != nil
}

// between returns the writes to a bucket with from <= key < to, in order, and
// whether the store's entries are hidden.
func (o *Overlay) between(bucket string, from, to []byte) ([]*messages.BucketWrite, bool) {
	o.mu.Lock()
	defer o.mu.Unlock()
	var list []*messages.BucketWrite
	prefix := bucket + "\x00"
	for name, w := range o.writes {
		if key, ok := strings.CutPrefix(name, prefix); ok && key >= string(from) && (len(to) == 0 || key < string(to)) {
			list = append(list, &messages.BucketWrite{Bucket: bucket, Key: []byte(key), Value: w.value, Deleted: w.gone})
		}
	}
	slices.SortFunc(list, func(a, b *messages.BucketWrite) int { return bytes.Compare(a.GetKey(), b.GetKey()) })
	return list, o.cleared != nil
}
