package actordata

import (
	"bufio"
	"container/heap"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"iter"
	"slices"
	"strings"
)

// CopiedActor is an actor in a copy.
type CopiedActor struct {
	Actor
	// Buckets iterates over its entries, in order. Any goroutine may use it until the copy is closed.
	Buckets   iter.Seq2[*Entry, error]
	Relations Relations
}

// stored is Actors without the effects of prepared turns.
func (c *KindCopy) stored() iter.Seq2[CopiedActor, error] {
	return func(yield func(CopiedActor, error) bool) {
		var open cursors
		for _, p := range c.partitions {
			cur := &cursor{
				file: c.file, entries: slices.Clone(p.entries.parts),
				states: newRecords(c.file, p.states.parts), counts: newRecords(c.file, p.counts.parts),
				relations: newRecords(c.file, p.relations.parts),
			}
			if err := errors.Join(cur.states.next(), cur.counts.next(), cur.relations.next()); err != nil {
				yield(CopiedActor{}, err)
				return
			}
			if cur.key() != "" {
				open = append(open, cur)
			}
		}
		for heap.Init(&open); len(open) > 0; {
			a, err := open[0].take()
			a.Kind = c.kind
			if !yield(a, err) || err != nil {
				return
			}
			if open[0].key() == "" {
				heap.Pop(&open)
			} else {
				heap.Fix(&open, 0)
			}
		}
	}
}

// Lookup finds actors of a copy in the order of their keys.
type Lookup struct {
	kind string
	next func() (CopiedActor, error, bool)
	// Close ends the reading.
	Close func()
	// ahead is the actor that was read last.
	ahead CopiedActor
}

// Lookup starts at the first actor. The caller closes the result.
func (c *KindCopy) Lookup() *Lookup {
	l := &Lookup{kind: c.kind}
	l.next, l.Close = iter.Pull2(c.Actors())
	return l
}

// Find returns an actor, which need not exist. Its key must not be less than that of the previous call.
func (l *Lookup) Find(key string) (*Snapshot, error) {
	for l.ahead.Key < key {
		a, err, more := l.next()
		if err != nil {
			return nil, err
		}
		if !more {
			break
		}
		l.ahead = a
	}
	if l.ahead.Key != key {
		return &Snapshot{Actor: Actor{Kind: l.kind, Key: key}}, nil
	}
	return l.ahead.Snapshot(), nil
}

// cursor reads the actors of one partition.
type cursor struct {
	file                      io.ReaderAt
	states, counts, relations *records
	// entries locates the bucket entries of the remaining actors.
	entries []part
}

// key returns the key of the next actor; empty at the end.
func (c *cursor) key() string {
	if c.states.key == "" || c.counts.key == "" {
		return c.states.key + c.counts.key
	}
	return min(c.states.key, c.counts.key)
}

// take returns the next actor. An actor that has only buckets gets the empty state, as in a turn.
func (c *cursor) take() (a CopiedActor, err error) {
	a.Key = c.key()
	if c.states.key == a.Key {
		a.Version = number(c.states.fields[0])
		a.State = c.states.fields[1]
		err = c.states.next()
	}
	var parts []part
	if c.counts.key == a.Key {
		a.Entries = int(number(c.counts.fields[0]))
		parts, c.entries = cut(c.entries, int64(number(c.counts.fields[1])))
		err = errors.Join(err, c.counts.next())
	}
	for err == nil && c.relations.key != "" && c.relations.key <= a.Key {
		if c.relations.key == a.Key {
			bucket, key, _ := strings.Cut(string(c.relations.fields[0]), "\x00")
			a.Relations = a.Relations.with(Relation{bucket, key}, c.relations.fields[1])
		}
		err = c.relations.next()
	}
	a.Buckets = func(yield func(*Entry, error) bool) {
		if len(parts) == 0 {
			return
		}
		for r := newRecords(c.file, parts); ; {
			if err := r.next(); err != nil {
				yield(nil, err)
				return
			}
			if r.key == "" || !yield(&Entry{Bucket: r.key, Key: r.fields[0], Value: r.fields[1]}, nil) {
				return
			}
		}
	}
	return a, err
}

func number(field []byte) uint64 {
	n, _ := binary.Uvarint(field)
	return n
}

// cut splits parts after a number of bytes. It may change them.
func cut(parts []part, size int64) (head, tail []part) {
	for size > 0 {
		n := min(size, parts[0].size)
		head = append(head, part{parts[0].offset, n})
		size -= n
		parts[0].offset, parts[0].size = parts[0].offset+n, parts[0].size-n
		if parts[0].size == 0 {
			parts = parts[1:]
		}
	}
	return head, parts
}

// records reads a run. Each record is a key and two more fields.
type records struct {
	in *bufio.Reader
	// key and fields belong to the current record. key is empty at the end.
	key    string
	fields [2][]byte
}

func newRecords(file io.ReaderAt, parts []part) *records {
	readers := make([]io.Reader, len(parts))
	for i, p := range parts {
		readers[i] = io.NewSectionReader(file, p.offset, p.size)
	}
	return &records{in: bufio.NewReader(io.MultiReader(readers...))}
}

func (r *records) next() error {
	key, err := r.field()
	r.key = string(key)
	if errors.Is(err, io.EOF) {
		return nil
	}
	for i := 0; i < len(r.fields) && err == nil; i++ {
		r.fields[i], err = r.field()
	}
	if err != nil {
		return fmt.Errorf("read the temporary file: %w", err)
	}
	return nil
}

func (r *records) field() ([]byte, error) {
	size, err := binary.ReadUvarint(r.in)
	if err != nil {
		return nil, err
	}
	field := make([]byte, size)
	_, err = io.ReadFull(r.in, field)
	return field, err
}

// cursors is a heap by key.
type cursors []*cursor

func (h cursors) Len() int           { return len(h) }
func (h cursors) Less(i, j int) bool { return h[i].key() < h[j].key() }
func (h cursors) Swap(i, j int)      { h[i], h[j] = h[j], h[i] }
func (h *cursors) Push(x any)        { *h = append(*h, x.(*cursor)) }

func (h *cursors) Pop() any {
	last := (*h)[len(*h)-1]
	*h = (*h)[:len(*h)-1]
	return last
}
