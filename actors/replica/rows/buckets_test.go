package rows_test

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/actors/replica/rows/memstore"
	"github.com/ringmaster/ringmaster/messages"
)

// shelf is an actor's buckets on a store that counts the rows and bytes of its scans.
type shelf struct {
	*memstore.Store
	buckets *rows.Buckets
	overlay rows.Overlay
	// log has one row operation for each turn. stored counts those that the store has.
	log         []rows.Op
	stored      int
	rows, bytes int
}

var shelfOwner = actors.ActorID{Kind: "k", Key: "alice"}

func newShelf() *shelf {
	s := &shelf{Store: memstore.New()}
	s.buckets = rows.NewBuckets(s, 1, shelfOwner, &s.overlay)
	return s
}

func (s *shelf) counted(visit func(key, value []byte) error) func(key, value []byte) error {
	return func(key, value []byte) error {
		s.rows++
		s.bytes += len(value)
		return visit(key, value)
	}
}

func (s *shelf) Scan(from, to []byte, visit func(key, value []byte) error) error {
	return s.Store.Scan(from, to, s.counted(visit))
}

func (s *shelf) ScanBack(from, to []byte, visit func(key, value []byte) error) error {
	return s.Store.ScanBack(from, to, s.counted(visit))
}

// write deletes the entry if the value is empty.
func (s *shelf) write(bucket, key, value string) {
	op := rows.Op{Key: rows.BucketKey(1, shelfOwner, bucket, []byte(key)), Value: []byte(value)}
	if value == "" {
		op.Kind = rows.Delete
	}
	s.log = append(s.log, op)
	w := &messages.BucketWrite{Bucket: bucket, Key: []byte(key), Value: op.Value, Deleted: value == ""}
	s.overlay.Add([]*messages.BucketWrite{w}, new(uint64(len(s.log))))
}

func (s *shelf) clear() {
	prefix := rows.BucketPrefix(1, shelfOwner)
	s.log = append(s.log, rows.Op{Kind: rows.DeleteRange, Key: prefix, Value: rows.PrefixEnd(prefix)})
	s.overlay.Clear(new(uint64(len(s.log))))
}

// store writes the rows of some further turns. The overlay keeps them until notify.
func (s *shelf) store(turns int) {
	s.Edit(s.log[s.stored : s.stored+turns]...)
	s.stored += turns
}

func (s *shelf) notify() { s.overlay.Flushed(uint64(s.stored)) }

func (s *shelf) flush() {
	s.store(len(s.log) - s.stored)
	s.notify()
}

func (s *shelf) first(t *testing.T, from string, reverse bool) (first string) {
	t.Helper()
	err := s.buckets.Scan("q", []byte(from), nil, reverse, func(key, _ []byte) bool {
		first = string(key)
		return false
	})
	if err != nil {
		t.Fatal(err)
	}
	return first
}

func numbered(i int) string { return fmt.Sprintf("%06d", i) }

func TestBucketScansMatchAMap(t *testing.T) {
	const keys = 120
	for seed := range uint64(60) {
		rng := rand.New(rand.NewPCG(seed, 1))
		s := newShelf()
		model := map[string]map[string]string{"q": {}, "q2": {}}
		for step := range 300 {
			bucket := []string{"q", "q", "q2"}[rng.IntN(3)]
			low := rng.IntN(keys)
			switch action := rng.IntN(100); {
			case action < 40:
				value := []string{"", fmt.Sprint(step)}[rng.IntN(2)]
				for i := range 1 + rng.IntN(2)*rng.IntN(50) {
					s.write(bucket, numbered(low+i), value)
					model[bucket][numbered(low+i)] = value
				}
			case action < 48:
				s.store(rng.IntN(len(s.log) - s.stored + 1))
			case action < 53:
				s.notify()
			case action < 54:
				s.clear()
				model = map[string]map[string]string{"q": {}, "q2": {}}
			default:
				from := []string{"", numbered(low)}[rng.IntN(2)]
				to := []string{"", numbered(low + rng.IntN(keys))}[rng.IntN(2)]
				reverse := rng.IntN(2) == 0
				limit := 1 + rng.IntN(2)*rng.IntN(keys)
				var got, want []string
				for _, key := range slices.Sorted(maps.Keys(model[bucket])) {
					if value := model[bucket][key]; value != "" && key >= from && (to == "" || key < to) {
						want = append(want, key+"="+value)
					}
				}
				if reverse {
					slices.Reverse(want)
				}
				visit := func(key, value []byte) bool {
					got = append(got, string(key)+"="+string(value))
					if rng.IntN(10) == 0 { // the loop records a turn while a worker scans
						key := numbered(rng.IntN(keys))
						s.write(bucket, key, "late")
						model[bucket][key] = "late"
					}
					return len(got) < limit
				}
				var err error
				if from == "" && to == "" && !reverse && step%2 == 0 {
					err = s.buckets.Each(bucket, visit)
				} else {
					err = s.buckets.Scan(bucket, []byte(from), []byte(to), reverse, visit)
				}
				want = want[:min(limit, len(want))]
				if err != nil || !slices.Equal(got, want) {
					t.Fatalf("seed %d, step %d: from %q to %q, reverse %v: got %q, %v, want %q",
						seed, step, from, to, reverse, got, err, want)
				}
			}
		}
	}
}

func TestScanSkipsRowsWhoseDeletionIsUnwritten(t *testing.T) {
	const length, rowsPerScan = 2000, 3 * 32
	for name, take := range map[string]func(t *testing.T, s *shelf, i int) (got, want string){
		"queue": func(t *testing.T, s *shelf, i int) (string, string) { return s.first(t, "", false), numbered(i) },
		"stack": func(t *testing.T, s *shelf, i int) (string, string) {
			return s.first(t, "", true), numbered(length - 1 - i)
		},
		"from the middle": func(t *testing.T, s *shelf, i int) (string, string) {
			return s.first(t, numbered(i/2), false), numbered(i)
		},
		"urgent entries": func(t *testing.T, s *shelf, i int) (string, string) {
			urgent := numbered(i/2) + "!"
			if i > 0 {
				s.write("q", urgent, "v")
				if got := s.first(t, "", false); got != urgent {
					return got, urgent
				}
				s.write("q", urgent, "")
			}
			return s.first(t, "", false), numbered(i)
		},
	} {
		t.Run(name, func(t *testing.T) {
			s := newShelf()
			for i := range length {
				s.write("q", numbered(i), "v")
			}
			s.flush()
			for i := range length {
				got, want := take(t, s, i)
				if got != want {
					t.Fatalf("took %q, want %q", got, want)
				}
				s.write("q", got, "")
			}
			if s.rows > length*rowsPerScan {
				t.Errorf("each step read %d rows", s.rows/length)
			}
		})
	}
}

func TestPollOfAnEmptiedBucketReadsNoRows(t *testing.T) {
	s := newShelf()
	for _, value := range []string{"v", ""} {
		s.flush()
		for i := range 1000 {
			s.write("q", numbered(i), value)
		}
	}
	s.first(t, "", false)
	s.rows = 0
	if got := s.first(t, "", false) + s.first(t, "", true); got != "" || s.rows > 0 {
		t.Errorf("found %q in %d rows", got, s.rows)
	}
}

func TestFirstEntryReadsFewLargeValues(t *testing.T) {
	const size = 20 << 10
	s := newShelf()
	for i := range 40 {
		s.write("q", numbered(i), string(make([]byte, size)))
	}
	s.flush()
	s.first(t, "", false)
	if s.bytes != size {
		t.Errorf("read %d bytes for an entry of %d", s.bytes, size)
	}
}

func TestScanAllocatesNothingForUnwrittenWrites(t *testing.T) {
	allocations := func(writes int) float64 {
		s := newShelf()
		for i := range writes {
			s.write("q", numbered(i), "v")
			s.write("other", numbered(i), "v")
		}
		return testing.AllocsPerRun(10, func() { s.first(t, "", false) })
	}
	few := allocations(10)
	many := allocations(1000)
	if many > few+5 {
		t.Errorf("a scan makes %v allocations beside 10 writes, and %v beside 1,000", few, many)
	}
}

func TestScanOnAWorkerMissesNoEntry(t *testing.T) {
	// The loop always keeps one entry, and moves it through keys that it has deleted.
	s := newShelf()
	s.write("q", numbered(0), "v")
	done := make(chan struct{})
	go func() {
		defer close(done)
		for i := range 5000 {
			s.write("q", numbered((i+1)%50), "v")
			s.write("q", numbered(i%50), "")
		}
	}()
	for running := true; running; {
		select {
		case <-done:
			running = false
		default:
		}
		if s.first(t, "", false) == "" || s.first(t, "", true) == "" {
			t.Error("a scan found no entry")
			<-done
			return
		}
	}
}
