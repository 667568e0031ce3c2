package library

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/ringmaster/ringmaster/messages"
)

// keySet is a store whose values equal their keys.
type keySet map[string]bool

func (s keySet) Get(_ string, key []byte) ([]byte, bool, error) { return key, s[string(key)], nil }

func (s keySet) Scan(_ string, from, to []byte, reverse bool, visit func(key, value []byte) bool) error {
	keys := slices.Sorted(maps.Keys(s))
	if reverse {
		slices.Reverse(keys)
	}
	for _, key := range keys {
		if key >= string(from) && (len(to) == 0 || key < string(to)) && !visit([]byte(key), []byte(key)) {
			break
		}
	}
	return nil
}

var someKeys = []string{"", "a", "a\x00", "ab", "b", "c", "d", "e"}

func randomRead(r *rand.Rand) func(Store) (string, error) {
	bucket := fmt.Sprint(r.IntN(2))
	low := r.IntN(len(someKeys))
	from := someKeys[low]
	to := someKeys[(low+1+r.IntN(len(someKeys)-low))%len(someKeys)]
	reverse := r.IntN(2) == 0
	limit := r.IntN(4)
	return func(s Store) (string, error) {
		if limit == 0 {
			_, found, err := s.Get(bucket, []byte(from))
			return fmt.Sprint(found), err
		}
		var values []string
		err := s.Scan(bucket, []byte(from), []byte(to), reverse, func(_, value []byte) bool {
			values = append(values, string(value))
			return len(values) < limit
		})
		return fmt.Sprintf("%q", values), err
	}
}

// A recorded read has the same result again. Any other read has the true result, or fails.
func TestSampledStoreNeverGuesses(t *testing.T) {
	const recorded = 3
	for seed := range uint64(3000) {
		r := rand.New(rand.NewPCG(seed, 0))
		truth := keySet{}
		for range r.IntN(8) {
			truth[someKeys[r.IntN(len(someKeys))]] = true
		}
		recording := &Recording{Source: truth, BytesLeft: 1 << 20}
		var reads []func(Store) (string, error)
		for i := range 10 {
			reads = append(reads, randomRead(r))
			if i < recorded {
				reads[i](recording)
			}
		}
		for i, read := range reads {
			want, _ := read(truth)
			got, err := read(NewSampledStore(&messages.SampledBuckets{Entries: recording.Entries, Ranges: recording.Ranges}))
			if (err == nil && got != want) || (err != nil && i < recorded) {
				t.Fatalf("seed %d, read %d: got %s, %v; want %s", seed, i, got, err, want)
			}
		}
	}
}
