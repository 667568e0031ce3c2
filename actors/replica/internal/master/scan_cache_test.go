package master

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/actors/replica/rows/memstore"
)

// lettersBucket returns buckets with the keys a to j in "letters", and a function that changes their store.
func lettersBucket(valueBytes int) (*cachedBuckets, func(kind rows.OpKind, key string)) {
	store := memstore.New()
	id := actors.ActorID{Kind: "k", Key: "alice"}
	edit := func(kind rows.OpKind, key string) {
		store.Edit(rows.Op{Kind: kind, Key: rows.BucketKey(1, id, "letters", []byte(key)), Value: []byte(strings.Repeat(key, valueBytes))})
	}
	for _, key := range "abcdefghij" {
		edit(rows.Put, string(key))
	}
	return &cachedBuckets{Buckets: *rows.NewBuckets(store, 1, id, &rows.Overlay{})}, edit
}

// firstEntries returns keys with their values, and "error" if the scan fails.
func firstEntries(b actors.Buckets, r scanRange, limit int) (list []string) {
	err := b.Scan(r.bucket, []byte(r.from), []byte(r.to), r.reverse, func(key, value []byte) bool {
		list = append(list, string(key)+string(value))
		return len(list) < limit
	})
	if err != nil {
		return append(list, "error")
	}
	return list
}

func TestCachedScansMatchTheStore(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 1))
	for _, valueBytes := range []int{0, cachedScanBytes / 4, cachedScanBytes} {
		b, edit := lettersBucket(valueBytes)
		edit(rows.Lose, "j")
		for range 100 {
			either := func(texts ...string) string { return texts[rng.IntN(len(texts))] }
			r := scanRange{either("letters", "other"), either("", "c"), either("", "h"), rng.IntN(2) == 0}
			for range 6 {
				limit := 1 + rng.IntN(12)
				got := firstEntries(b, r, limit)
				if want := firstEntries(&b.Buckets, r, limit); !slices.Equal(got, want) || b.bytes() > 2*cachedScanBytes {
					t.Fatalf("%+v: got %.5q with a cache of %d bytes, want %.5q", r, got, b.bytes(), want)
				}
			}
		}
	}
}

func TestRepeatedScanNeedsNoStore(t *testing.T) {
	b, edit := lettersBucket(0)
	r := scanRange{bucket: "letters"}
	firstEntries(b, r, 2)
	if b.bytes() != 0 {
		t.Errorf("the first scan kept %d bytes", b.bytes())
	}
	want := firstEntries(b, r, 2)
	edit(rows.Lose, "a")
	if got := firstEntries(b, r, 2); !slices.Equal(got, want) || b.bytes() == 0 {
		t.Errorf("got %q with a cache of %d bytes, want %q", got, b.bytes(), want)
	}
}

func TestWriteDuringScanDiscardsItsEntries(t *testing.T) {
	b, edit := lettersBucket(0)
	r := scanRange{bucket: "letters"}
	firstEntries(b, r, 1)
	b.Scan(r.bucket, nil, nil, false, func(_, _ []byte) bool {
		edit(rows.Delete, "a")
		b.forget()
		return false
	})
	if got := firstEntries(b, r, 1); !slices.Equal(got, []string{"b"}) {
		t.Errorf("got %q, want b", got)
	}
}
