package actors_test

import (
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"

	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/internal/library"
)

var jobs = actors.NewBucket[*wrapperspb.StringValue]("jobs")

func jobKey(i int) string { return fmt.Sprintf("%04d", i) }

// randomSteps writes and scans a bucket and its model. The body of a scan takes further steps.
func randomSteps(t *testing.T, rng *rand.Rand, tx crateTx, model map[string]string, steps int) {
	t.Helper()
	const keys = 80
	for range steps {
		low := rng.IntN(keys)
		length := 1 + rng.IntN(2)*rng.IntN(40)
		switch rng.IntN(5) {
		case 0:
			for i := low; i < low+length; i++ {
				model[jobKey(i)] = fmt.Sprint(rng.Uint32())
				jobs.Put(tx, jobKey(i), text(model[jobKey(i)]))
			}
		case 1:
			for i := low; i < low+length; i++ {
				delete(model, jobKey(i))
				jobs.Delete(tx, jobKey(i))
			}
		default:
			from := []string{"", jobKey(low)}[rng.IntN(2)]
			to := []string{"", jobKey(low + rng.IntN(keys))}[rng.IntN(2)]
			var got, want []string
			for _, key := range slices.Sorted(maps.Keys(model)) {
				if key >= from && (to == "" || key < to) {
					want = append(want, key+"="+model[key])
				}
			}
			scan := jobs.Range(tx, from, to)
			if rng.IntN(2) == 0 {
				scan = jobs.Backward(tx, from, to)
				slices.Reverse(want)
			}
			for key, value := range scan {
				if rng.IntN(8) == 0 {
					randomSteps(t, rng, tx, model, steps/3)
				}
				got = append(got, key+"="+value.GetValue())
				if len(got) == length {
					break
				}
			}
			want = want[:min(length, len(want))]
			if !slices.Equal(got, want) {
				t.Fatalf("from %q to %q: got %q, want %q", from, to, got, want)
			}
		}
	}
}

func TestNestedScansMatchAMap(t *testing.T) {
	for seed := range uint64(30) {
		rng := rand.New(rand.NewPCG(seed, 1))
		c := newCrate(t)
		model := map[string]string{}
		for range 40 {
			changed := maps.Clone(model)
			end := rng.IntN(20)
			_, panicked, err := c.run(actors.Input{}, func(tx crateTx) error {
				randomSteps(t, rng, tx, changed, 9)
				if end == 0 {
					tx.Delete()
					clear(changed)
				} else if end < 5 {
					return errors.New("discarded")
				}
				return nil
			})
			if panicked != nil {
				t.Fatal(panicked)
			}
			if err == nil {
				model = changed
			}
			if rng.IntN(6) == 0 {
				c.taken()
			}
		}
	}
}

// countedStore counts the entries that its scans visit.
type countedStore struct {
	actors.Buckets
	visited int
}

func (s *countedStore) Scan(bucket string, from, to []byte, reverse bool, visit func(key, value []byte) bool) error {
	return s.Buckets.Scan(bucket, from, to, reverse, func(key, value []byte) bool {
		s.visited++
		return visit(key, value)
	})
}

// crateOfJobs returns an actor whose jobs are all in its store.
func crateOfJobs(t *testing.T, length int) (*crate, *countedStore) {
	t.Helper()
	c := newCrate(t)
	for i := range length {
		c.stored.entries[jobKey(i)] = ""
	}
	store := &countedStore{Buckets: &c.stored}
	live, err := c.behavior.Activate(box, actors.Stored{Version: 1}, store)
	if err != nil {
		t.Fatal(err)
	}
	c.live = live
	return c, store
}

func takeJob(tx crateTx) string {
	for key := range jobs.All(tx) {
		jobs.Delete(tx, key)
		return key
	}
	return ""
}

func TestScanSkipsEntriesThatItsBatchDeleted(t *testing.T) {
	const length = 400
	for _, perTurn := range []int{1, 20, length} {
		c, store := crateOfJobs(t, length)
		for taken := 0; taken < length; {
			c.mustRun(t, actors.Input{}, func(tx crateTx) error {
				for range perTurn {
					if got := takeJob(tx); got != jobKey(taken) {
						t.Errorf("took %q, want %q", got, jobKey(taken))
					}
					taken++
				}
				return nil
			})
		}
		if store.visited > 20*length {
			t.Errorf("with %d in a turn, each job cost %d entries", perTurn, store.visited/length)
		}
	}
}

func TestSampleCoversTheDeletionsThatAScanSkips(t *testing.T) {
	const taken = 50
	c, _ := crateOfJobs(t, 2*taken)
	for range taken {
		c.mustRun(t, actors.Input{}, func(tx crateTx) error { takeJob(tx); return nil })
	}
	m, _ := c.behavior.Method(doIt.Name())
	r := &library.Recording{Chosen: true, BytesLeft: 1000}
	if _, err := c.live.Record(actors.Input{Method: m}, r); err != nil || r.BytesLeft < 0 {
		t.Fatalf("the turn ended with %v, and its sample has %d bytes left", err, r.BytesLeft)
	}
	var first string
	err := library.NewSampledStore(r.Sample.GetBuckets()).Scan("jobs", nil, nil, false, func(key, _ []byte) bool {
		first = string(key)
		return false
	})
	if err != nil || first != jobKey(taken) {
		t.Errorf("the sample's first job is %q, %v; want %q", first, err, jobKey(taken))
	}
}

// recordTurn runs a turn that becomes a sample.
func (c *crate) recordTurn(t *testing.T, handle func(tx crateTx)) *library.Recording {
	t.Helper()
	c.handle = func(tx crateTx) error { handle(tx); return nil }
	m, _ := c.behavior.Method(doIt.Name())
	r := &library.Recording{Chosen: true, BytesLeft: 10_000}
	if _, err := c.live.Record(actors.Input{Method: m}, r); err != nil {
		t.Fatal(err)
	}
	return r
}

func TestSampleHasOnlyTheReadsOfItsTurn(t *testing.T) {
	c, _ := crateOfJobs(t, 3)
	r := c.recordTurn(t, func(tx crateTx) { takeJob(tx) })
	c.mustRun(t, actors.Input{}, func(tx crateTx) error { takeJob(tx); return nil })
	if len(r.Entries) != 1 || r.Sample.GetBuckets().GetComplete() {
		t.Errorf("the recording has %v, and the sample %v", r.Entries, r.Sample.GetBuckets())
	}
	c.mustRun(t, actors.Input{}, func(tx crateTx) error { tx.Delete(); return nil })
	r = c.recordTurn(t, func(tx crateTx) { takeJob(tx) })
	if known := r.Sample.GetBuckets(); !known.GetComplete() || len(known.GetRanges()) > 0 {
		t.Errorf("after a deletion, the sample has %v, want all of the empty buckets", known)
	}
}

func TestSampleHasCachedBucketsAsTheyWereBeforeItsTurn(t *testing.T) {
	c, _ := crateOfJobs(t, 3)
	c.behavior.Hints().CachedBuckets = []string{"jobs"}
	c.mustRun(t, actors.Input{}, func(tx crateTx) error {
		*actors.ForLibrary(tx).Cache() = "jobs"
		takeJob(tx)
		return nil
	})
	r := c.recordTurn(t, func(tx crateTx) { jobs.Delete(tx, jobKey(1)) })
	var keys []string
	err := library.NewSampledStore(r.Sample.GetBuckets()).Scan("jobs", nil, nil, false, func(key, _ []byte) bool {
		keys = append(keys, string(key))
		return true
	})
	if want := []string{jobKey(1), jobKey(2)}; err != nil || !slices.Equal(keys, want) {
		t.Errorf("the sample has the jobs %q, %v; want %q", keys, err, want)
	}
}
