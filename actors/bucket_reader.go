package actors

import (
	"errors"
	"fmt"
	"slices"
	"strings"
)

// bucketReader is a handler's access to its actor's buckets. It looks in three places, in this
// order: the writes of the turn itself, the writes of earlier turns that the store does not include yet,
// and the store.
type bucketReader struct {
	activation *Activation
	// turn is nil in a query and in a hook.
	turn  *turn
	ended bool
	// timeRead is set once a query has read the time.
	timeRead bool
	// err is the error that ended the reads. unavailable is set too if the store caused the error.
	err         error
	unavailable *Error
}

// readerOf returns the bucketReader of a Tx or View.
func readerOf(from Reader) *bucketReader {
	if from == nil {
		panic("actors: a bucket is read through a Tx or a View, and this is nil")
	}
	r := from.bucketReader()
	if r == nil || r.activation == nil {
		panic("actors: a bucket was read through a Tx or View that did not come from the engine; in tests, use actorstest")
	}
	return r
}

// fail ends the handler and fails the turn or query, because an entry cannot be read.
func (r *bucketReader) fail(format string, args ...any) {
	if r.err == nil {
		r.err = fmt.Errorf(format, args...)
	}
	if r.turn != nil {
		r.turn.fail("%w", r.err)
	}
	panic(abort{r.err})
}

// storeFailed is fail for an error of the store. If the store is unavailable, the handler is not to
// blame: the request keeps that code, so that it is retried and does not count as failed.
func (r *bucketReader) storeFailed(err error, format string, args ...any) {
	what := fmt.Sprintf(format, args...)
	e, ok := errors.AsType[*Error](err)
	if !ok || e.Code != CodeUnavailable || r.err != nil {
		r.fail("%s: %w", what, err)
	}
	r.unavailable = &Error{Code: e.Code, Message: what + ": " + e.Message, Err: err}
	r.err = r.unavailable
	if r.turn != nil {
		r.turn.refuse(r.unavailable)
	}
	panic(abort{r.err})
}

// checkOpen panics if the turn or query has ended.
func (r *bucketReader) checkOpen() {
	if r.ended || (r.turn != nil && r.turn.ended) {
		panic(fmt.Sprintf("actors: a bucket of %s was read after the handler had returned; a handler must not keep its Tx or View",
			r.activation.id))
	}
}

// store returns the stored buckets, or nil if they have no valid entries.
func (r *bucketReader) store() Buckets {
	if r.activation.cleared {
		return nil
	}
	return r.activation.buckets
}

// unstored finds an entry among the writes of this turn and the earlier writes that the store lacks.
func (r *bucketReader) unstored(k entry) (w write, known bool) {
	if r.turn != nil && r.turn.effects != nil {
		w, known = r.turn.effects.writes[k]
		if known {
			return w, true
		}
	}
	w, known = r.activation.recent[k]
	if known {
		r.activation.recordRecent(k, w)
	}
	return w, known
}

func (r *bucketReader) get(bucket, key string) ([]byte, bool) {
	r.checkOpen()
	if w, known := r.unstored(entry{bucket, key}); known {
		return w.value, !w.deleted
	}
	store := r.store()
	if store == nil {
		return nil, false
	}
	data, found, err := store.Get(bucket, []byte(key))
	if err != nil {
		r.storeFailed(err, "bucket %q: the entry %q cannot be read", bucket, key)
	}
	return data, found
}

// scan visits the entries between two keys in order, as of now.
func (r *bucketReader) scan(bucket, low, high string, reverse bool, visit func(key string, data []byte) bool) {
	r.checkOpen()
	if high != "" && high <= low {
		return
	}
	m := &mergedScan{r: r, recent: r.recentInRange(bucket, low, high), reverse: reverse, visit: visit}
	if reverse {
		slices.Reverse(m.recent)
	}
	if store := r.store(); store != nil {
		if err := store.Scan(bucket, []byte(low), []byte(high), reverse, m.visitStored); err != nil {
			r.storeFailed(err, "bucket %q cannot be scanned", bucket)
		}
	}
	for len(m.recent) > 0 && !m.ended {
		m.next()
	}
}

// keyedWrite is a write with its key.
type keyedWrite struct {
	key string
	write
}

// recentInRange copies the recent writes to a bucket between two keys, in order, because the loop
// over a scan may write too.
func (r *bucketReader) recentInRange(bucket, low, high string) []keyedWrite {
	var list []keyedWrite
	inRange := func(k entry) bool { return k.bucket == bucket && k.key >= low && (high == "" || k.key < high) }
	var current map[entry]write
	if r.turn != nil && r.turn.effects != nil {
		current = r.turn.effects.writes
	}
	for k, w := range current {
		if inRange(k) {
			list = append(list, keyedWrite{k.key, w})
		}
	}
	for k, w := range r.activation.recent {
		if !inRange(k) {
			continue
		}
		r.activation.recordRecent(k, w)
		if _, newer := current[k]; !newer {
			list = append(list, keyedWrite{k.key, w})
		}
	}
	slices.SortFunc(list, func(a, b keyedWrite) int { return strings.Compare(a.key, b.key) })
	return list
}

// mergedScan visits recent writes and stored entries in one order. A recent write replaces the
// stored entry with the same key.
type mergedScan struct {
	r       *bucketReader
	recent  []keyedWrite // recent writes that are not visited yet
	reverse bool
	ended   bool
	visit   func(key string, data []byte) bool
}

// visitStored visits the store's next entry; false ends the store's scan.
func (m *mergedScan) visitStored(key, value []byte) bool {
	k := string(key)
	for len(m.recent) > 0 && !m.ended {
		order := strings.Compare(m.recent[0].key, k)
		if m.reverse {
			order = -order
		}
		if order > 0 {
			break
		}
		m.next()
		if order == 0 {
			return !m.ended
		}
	}
	if !m.ended {
		m.yield(k, value)
	}
	return !m.ended
}

// next visits the first recent write.
func (m *mergedScan) next() {
	first := m.recent[0]
	m.recent = m.recent[1:]
	if !first.deleted {
		m.yield(first.key, first.value)
	}
}

func (m *mergedScan) yield(key string, data []byte) {
	m.ended = !m.visit(key, data)
	m.r.checkOpen() // the iterator may have been kept
}
