package actors

import (
	"bytes"
	"errors"
	"maps"
	"math"
	"slices"
	"strings"

	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// One step of a put reads at most this many stored entries that it does not keep, with at most this
// many bytes. The limits bound the turn's time and its log entry.
const (
	putDiscardsMax     = 4096
	putDiscardBytesMax = 4 << 20
)

// bucketLister is a [Buckets] that can name its buckets.
type bucketLister interface {
	Names(limit int) ([]string, error)
}

// bucketDiff finds the writes that make a range of an actor's entries equal to the given entries.
type bucketDiff struct {
	// given are the entries after position, which ends the part of the range that is done.
	given    []*messages.BucketWrite
	position string
	// toEnd is set if the range goes on after the given entries.
	toEnd bool

	writes map[entry]write
	// bytes is the size of the writes, and discardedBytes the size of the values that they replace.
	bytes, discardedBytes int
	removed, overwritten  int
	// inserted is set if a new entry precedes a stored entry.
	inserted bool
	// partial is set if the limits have ended the comparison early.
	partial bool
}

// readBuckets runs a function that reads the actor's buckets, and returns the error that ended it.
func (a *Activation) readBuckets(f func(*bucketReader) error) (err error) {
	read := &bucketReader{activation: a}
	defer func() {
		if read.err != nil && recover() != nil {
			err = read.err
		}
		if err != nil && CodeOf(err) != CodeUnavailable {
			err = failed(err, "%s: %v", a.id, err)
		}
	}()
	return f(read)
}

// compare visits the stored entries of the range.
func (d *bucketDiff) compare(read *bucketReader) error {
	if read.activation.exists && d.open() {
		names, err := read.names()
		if err != nil {
			return err
		}
		firstBucket, afterKey, _ := strings.Cut(d.position, "\x00")
		for _, bucket := range names {
			if bucket < firstBucket || !d.open() {
				continue
			}
			low := ""
			if bucket == firstBucket {
				low = afterKey + "\x00"
			}
			read.scan(bucket, low, "", false, func(key string, value []byte) bool { return d.stored(bucket, key, value) })
		}
	}
	for !d.partial && len(d.given) > 0 {
		d.write(d.take())
	}
	return nil
}

// open reports whether a part of the range is left for this step.
func (d *bucketDiff) open() bool { return !d.partial && (d.toEnd || len(d.given) > 0) }

// stored takes the next stored entry, and reports whether the comparison continues.
func (d *bucketDiff) stored(bucket, key string, value []byte) bool {
	d.partial = d.removed+d.overwritten >= putDiscardsMax || d.discardedBytes >= putDiscardBytesMax
	if d.partial {
		return false
	}
	position := messages.EntryPosition(bucket, []byte(key))
	for len(d.given) > 0 && messages.EntryPosition(d.given[0].GetBucket(), d.given[0].GetKey()) <= position {
		e := d.take()
		if d.position < position {
			d.write(e)
			d.inserted = true
			continue
		}
		if !bytes.Equal(e.GetValue(), value) {
			d.write(e)
			d.overwritten, d.discardedBytes = d.overwritten+1, d.discardedBytes+len(value)
		}
		return d.open()
	}
	if !d.open() {
		return false
	}
	d.write(&messages.BucketWrite{Bucket: bucket, Key: []byte(key), Deleted: true})
	d.position, d.removed, d.discardedBytes = position, d.removed+1, d.discardedBytes+len(value)
	return true
}

// take returns the next given entry.
func (d *bucketDiff) take() *messages.BucketWrite {
	e := d.given[0]
	d.given = d.given[1:]
	d.position = messages.EntryPosition(e.GetBucket(), e.GetKey())
	return e
}

func (d *bucketDiff) write(e *messages.BucketWrite) {
	if d.writes == nil {
		d.writes = map[entry]write{}
	}
	d.writes[entry{e.GetBucket(), string(e.GetKey())}] = write{value: e.GetValue(), deleted: e.GetDeleted()}
	d.bytes += len(e.GetBucket()) + len(e.GetKey()) + len(e.GetValue()) + effectBytes
}

// names returns the user's buckets that may have entries, in order.
func (r *bucketReader) names() ([]string, error) {
	set := map[string]bool{}
	for k := range r.activation.recent {
		set[k.bucket] = true
	}
	if store := r.activation.store(); store != nil {
		lister, ok := store.(bucketLister)
		if !ok {
			return nil, errors.New("its store cannot list buckets")
		}
		stored, err := lister.Names(math.MaxInt)
		if err != nil {
			return nil, err
		}
		for _, name := range stored {
			set[name] = true
		}
	}
	return slices.DeleteFunc(slices.Sorted(maps.Keys(set)), protocol.IsRelationBucket), nil
}
