package actors

import (
	"encoding/binary"
	"fmt"
	"iter"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/internal/protocol"
)

const (
	// BucketKeyBytesMax limits the key of a bucket entry. Like an actor's key, it is part of the
	// row's key on disk.
	BucketKeyBytesMax = 512
	// ValueBytesMax is the default of [MaxValue]: 1 MiB. An entry is read, decoded and
	// replicated as a whole; split larger values.
	ValueBytesMax = 1 << 20
)

// Bucket is the token of an ordered map from strings to messages. Each actor has its own entries. A
// bucket can grow without limit: it is on disk, only the entries that a turn touches are read and
// replicated, and an actor is activated without loading it. Keep all growing data in buckets.
//
//	var Lines = actors.NewBucket[*pb.Line]("lines")
//
// Entries are ordered by the bytes of their keys; see [OrderedKey] for numbers. Reads include
// the writes of the same turn. Values are copies: changing a value has no effect until it is put again.
// Tokens are safe for concurrent use.
//
// Reads have the consistency of their turn or query, and no size limit. A loop costs one search and the entries that it visits. It
// passes deleted entries once, and later loops on that node skip them, so a queue needs no cursor.
//
// If an actor loops over the same range again and again, its master keeps the first 8 KiB of that range in memory. A loop over
// another range, or a write to any of the actor's buckets, discards them.
type Bucket[V proto.Message] struct{ name string }

// NewBucket returns the token of a bucket. The name is unique within the kind: 1 to 63 characters
// of a-z, 0-9, _ and -, starting with a letter. NewBucket panics if the name is invalid or V is not
// a generated message.
//
// Kinds may use one name for different types. Exports and change feeds then take the token that is nearest to a kind's
// [Define], so create each one in the function, file or package that defines only its kind, and not inside a handler.
func NewBucket[V proto.Message](name string) Bucket[V] {
	var zero V
	if any(zero) == nil {
		panic(fmt.Sprintf("actors.NewBucket(%q): the type of its values is an interface; name a generated message, such as *pb.Line", name))
	}
	if err := ValidateKind(name); err != nil {
		panic(fmt.Sprintf("actors.NewBucket(%q): invalid name: use a-z, 0-9, _ and -, and start with a letter", name))
	}
	protocol.DeclareBucket(name, zero)
	return Bucket[V]{name: name}
}

// OrderedKey returns a bucket key for a number. Keys sort like their numbers.
//
// The key is binary, and from 128 on usually not UTF-8, so a string field can't hold it. To put it in a message, such as a
// cursor in a reply, use a bytes field, or its number from [KeyNumber].
func OrderedKey(n uint64) string {
	return string(binary.BigEndian.AppendUint64(nil, n))
}

// KeyNumber returns the number of a key made by [OrderedKey], and 0 for other keys.
func KeyNumber(key string) uint64 {
	if len(key) != 8 {
		return 0
	}
	return binary.BigEndian.Uint64([]byte(key))
}

// String returns the bucket's name.
func (b Bucket[V]) String() string { return b.name }

// Put sets an entry, as an effect of the turn. A key has 1 to 512 bytes of any value; a nil
// value means the empty message.
func (b Bucket[V]) Put(tx Turn, key string, value V) {
	t := inTurn(tx, "Put")
	data, err := t.activation.encode(value)
	if err != nil {
		t.fail("bucket %q: the value of %q does not encode: %s", b.name, key, plainText(err))
	}
	if limit := t.activation.behavior.valueBytesMax; len(data) > limit {
		t.fail("bucket %q: the value of %q would have %d bytes, more than the %d that actors.MaxValue allows; "+
			"split it into several entries", b.name, key, len(data), limit)
	}
	t.write(b.name, key, write{value: data})
}

// Delete removes an entry, as an effect of the turn. A missing entry is not an error.
func (b Bucket[V]) Delete(tx Turn, key string) {
	inTurn(tx, "Delete").write(b.name, key, write{deleted: true})
}

func (t *turn) write(bucket, key string, w write) {
	if key == "" || len(key) > BucketKeyBytesMax {
		t.fail("bucket %q: a key has 1 to %d bytes, and this one %d", bucket, BucketKeyBytesMax, len(key))
	}
	p := t.pending()
	k := entry{bucket, key}
	if before, ok := p.writes[k]; ok {
		p.bytes -= len(key) + len(before.value) + effectBytes
	}
	t.addEffect(len(key) + len(w.value))
	t.setEntry(k, w)
}

func (t *turn) setEntry(k entry, w write) {
	p := t.pending()
	if p.writes == nil {
		p.writes = t.activation.emptyWrites()
	}
	p.writes[k] = w
	p.sorted.Add(k.bucket, k.key, w.sorted())
}

// Get returns a copy of an entry, and false if there is none.
func (b Bucket[V]) Get(from Reader, key string) (V, bool) {
	r := readerOf(from)
	data, found := r.get(b.name, key)
	if !found {
		var none V
		return none, false
	}
	return b.decode(r, key, data), true
}

// Has reports whether there is an entry with this key.
func (b Bucket[V]) Has(from Reader, key string) bool {
	_, found := readerOf(from).get(b.name, key)
	return found
}

// All iterates over all entries in the order of their keys. Like the other iterators, it shows
// the bucket as it was when the loop started, without the writes of the loop itself.
func (b Bucket[V]) All(from Reader) iter.Seq2[string, V] { return b.scan(from, "", "", false) }

// Range iterates over the entries with low <= key < high, in order. An empty high means no
// upper limit.
func (b Bucket[V]) Range(from Reader, low, high string) iter.Seq2[string, V] {
	return b.scan(from, low, high, false)
}

// Backward is Range in descending order.
func (b Bucket[V]) Backward(from Reader, low, high string) iter.Seq2[string, V] {
	return b.scan(from, low, high, true)
}

// Prefix iterates over the entries whose keys start with prefix, in order.
func (b Bucket[V]) Prefix(from Reader, prefix string) iter.Seq2[string, V] {
	return b.scan(from, prefix, prefixEnd(prefix), false)
}

// prefixEnd is the first string after all strings that start with prefix, or "" if there is none.
func prefixEnd(prefix string) string {
	end := []byte(prefix)
	for i := range slices.Backward(end) {
		end[i]++
		if end[i] != 0 {
			return string(end[:i+1])
		}
	}
	return ""
}

func (b Bucket[V]) scan(from Reader, low, high string, reverse bool) iter.Seq2[string, V] {
	return func(yield func(string, V) bool) {
		r := readerOf(from)
		r.scan(b.name, low, high, reverse, func(key string, data []byte) bool {
			return yield(key, b.decode(r, key, data))
		})
	}
}

func (b Bucket[V]) decode(r *bucketReader, key string, data []byte) V {
	v := messageType[V]().New().Interface()
	if err := protocol.DecodeStored(data, v); err != nil {
		r.fail("bucket %q: the entry %q is not a %s: %s; was it written by another bucket of this name?",
			b.name, key, v.ProtoReflect().Descriptor().FullName(), plainText(err))
	}
	return v.(V)
}
