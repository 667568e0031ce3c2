package library

import (
	"bytes"
	"slices"

	"github.com/ringmaster/ringmaster/messages"
)

// Store is actors.Buckets.
type Store interface {
	Get(bucket string, key []byte) (value []byte, found bool, err error)
	Scan(bucket string, from, to []byte, reverse bool, visit func(key, value []byte) bool) error
}

// Recording is a turn that may become a sample. As a [Store], it remembers what the handler reads.
type Recording struct {
	// Chosen is set if the turn becomes a sample even if it succeeds.
	Chosen bool
	// BytesLeft limits what the recording keeps. Once it is negative, the recording is incomplete.
	BytesLeft int
	// Sample is the result. It is valid until the turn's effects are recorded.
	Sample *messages.TurnSample

	Source  Store
	Entries []*messages.BucketWrite
	Ranges  []*messages.SampledRange
}

// recordOverhead is about the memory of an entry or a range, without its keys and value.
const recordOverhead = 100

// fits counts some bytes against the limit.
func (r *Recording) fits(bytes int) bool {
	r.BytesLeft -= bytes + recordOverhead
	return r.BytesLeft >= 0
}

func (r *Recording) keep(bucket string, key, value []byte, found bool) {
	if r.fits(len(key) + len(value)) {
		entry := &messages.BucketWrite{Bucket: bucket, Key: bytes.Clone(key), Value: bytes.Clone(value), Deleted: !found}
		r.Entries = append(r.Entries, entry)
	}
}

// Get implements [Store].
func (r *Recording) Get(bucket string, key []byte) (value []byte, found bool, err error) {
	value, found, err = r.Source.Get(bucket, key)
	if err == nil {
		r.keep(bucket, key, value, found)
	}
	return value, found, err
}

// Scan implements [Store]. The known range grows with each entry, because visit may stop or panic.
func (r *Recording) Scan(bucket string, from, to []byte, reverse bool, visit func(key, value []byte) bool) error {
	var last []byte
	finished := false
	defer func() {
		switch {
		case finished:
		case last == nil:
			return
		case reverse:
			from = last
		default:
			to = KeyAfter(last)
		}
		if r.fits(len(from) + len(to)) {
			r.Ranges = append(r.Ranges, &messages.SampledRange{Bucket: bucket, From: bytes.Clone(from), To: bytes.Clone(to)})
		}
	}()
	more := true
	err := r.Source.Scan(bucket, from, to, reverse, func(key, value []byte) bool {
		r.keep(bucket, key, value, true)
		last = append([]byte{}, key...)
		more = visit(key, value)
		return more
	})
	finished = more && err == nil
	return err
}

// KeyAfter returns the least key that is greater than key.
func KeyAfter(key []byte) []byte { return append(slices.Clip(key), 0) }
