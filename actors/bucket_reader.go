package actors

import (
	"errors"
	"fmt"
	"iter"

	"github.com/ringmaster/ringmaster/actors/internal/library"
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

// aborted returns the error with which the runtime has ended the handler, or nil.
func (r *bucketReader) aborted() error {
	if r.turn != nil && r.turn.failed() {
		return r.turn.effects.err
	}
	return r.err
}

// checkOpen panics if the turn or query has ended.
func (r *bucketReader) checkOpen() {
	if r.ended || (r.turn != nil && r.turn.ended) {
		panic(fmt.Sprintf("actors: a bucket of %s was read after the handler had returned; a handler must not keep its Tx or View",
			r.activation.id))
	}
}

// store returns the stored buckets, or nil if they have no valid entries.
func (a *Activation) store() Buckets {
	if a.cleared {
		return nil
	}
	return a.buckets
}

// earlier returns the buckets without the writes of the running turn.
func (r *bucketReader) earlier() Buckets {
	if recording := r.activation.recording; recording != nil {
		return recording
	}
	return (*earlierTurns)(r.activation)
}

// written returns the writes of the running turn.
func (r *bucketReader) written() map[entry]write {
	if r.turn == nil || r.turn.effects == nil {
		return nil
	}
	return r.turn.effects.writes
}

func (r *bucketReader) get(bucket, key string) ([]byte, bool) {
	r.checkOpen()
	if w, known := r.written()[entry{bucket, key}]; known {
		return w.value, !w.deleted
	}
	data, found, err := r.earlier().Get(bucket, []byte(key))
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
	yield := func(key, value []byte) bool {
		more := visit(string(key), value)
		r.checkOpen() // the iterator may have been kept
		return more
	}
	var err error
	if writes := r.written(); len(writes) > 0 {
		err = r.turn.effects.sorted.Of(bucket, writesTo(bucket, writes)).Scan(r.earlier().Scan, []byte(low), []byte(high), reverse, yield)
	} else {
		err = r.earlier().Scan(bucket, []byte(low), []byte(high), reverse, yield)
	}
	if err != nil {
		r.storeFailed(err, "bucket %q cannot be scanned", bucket)
	}
}

func writesTo(bucket string, writes map[entry]write) iter.Seq2[string, library.Write] {
	return func(yield func(string, library.Write) bool) {
		for k, w := range writes {
			if k.bucket == bucket && !yield(k.key, w.sorted()) {
				return
			}
		}
	}
}

// earlierTurns are an activation's recent writes on top of its store.
type earlierTurns Activation

// Get implements [Buckets].
func (e *earlierTurns) Get(bucket string, key []byte) (value []byte, found bool, err error) {
	if w, known := e.recent[entry{bucket, string(key)}]; known {
		return w.value, !w.deleted, nil
	}
	if store := (*Activation)(e).store(); store != nil {
		return store.Get(bucket, key)
	}
	return nil, false, nil
}

// Scan implements [Buckets].
func (e *earlierTurns) Scan(bucket string, from, to []byte, reverse bool, visit func(key, value []byte) bool) error {
	var stored library.ScanFunc
	if store := (*Activation)(e).store(); store != nil {
		stored = store.Scan
	}
	switch {
	case len(e.recent) > 0:
		return e.recentSorted.Of(bucket, writesTo(bucket, e.recent)).Scan(stored, from, to, reverse, visit)
	case stored != nil:
		return stored(bucket, from, to, reverse, visit)
	}
	return nil
}
