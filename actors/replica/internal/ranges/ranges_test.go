package ranges

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
)

// model is a whole set of numbers, and a Set that knows some of its ranges.
type model struct {
	t     *testing.T
	cache Cache
	set   *Set
	has   []bool
	// known marks the numbers in filled ranges. After an eviction, the set may know fewer.
	known   []bool
	evicted bool
}

func newModel(t *testing.T, size int) *model {
	m := &model{t: t, has: make([]bool, size), known: make([]bool, size)}
	m.set = m.cache.NewSet()
	return m
}

// textOf returns texts of different lengths, which sort like their numbers.
func textOf(n int) []byte { return fmt.Appendf(nil, "key/%05d%.*s", n, n%3, "xy") }

func entryOf(n int) Entry { return Entry{Text: textOf(n), Source: uint8(n)} }

func (m *model) entries(from, to int) (entries []Entry) {
	for n := from; n < to; n++ {
		if m.has[n] {
			entries = append(entries, entryOf(n))
		}
	}
	return entries
}

func (m *model) fill(from, to int) {
	m.set.Fill(textOf(from), textOf(to), m.entries(from, to))
	for n := from; n < to; n++ {
		m.known[n] = true
	}
}

func (m *model) put(n int) {
	m.has[n] = true
	m.set.Put(entryOf(n))
}

func (m *model) delete(n int) {
	m.has[n] = false
	m.set.Delete(textOf(n))
}

// check reads and counts a range. It fills each gap that it meets with a few entries.
func (m *model) check(from, to int, descending bool) {
	m.t.Helper()
	want := m.entries(from, to)
	gap := slices.Index(m.known[from:to], false)
	count, known := m.set.Count(textOf(from), textOf(to))
	start, found := m.set.FirstGap(textOf(from), textOf(to))
	if found == known || (known && (gap >= 0 || count != len(want))) {
		m.t.Fatalf("%d to %d: counted %d of %d, known %t, found a gap %t, at %d", from, to, count, len(want), known, found, gap)
	}
	if found && !m.evicted && (gap < 0 || string(start) != string(textOf(from+gap))) {
		m.t.Fatalf("%d to %d: the first gap is at %s, want %d further", from, to, start, gap)
	}
	if descending {
		slices.Reverse(want)
	}
	var got []Entry
	for c := m.set.Read(textOf(from), textOf(to), descending); ; {
		if e, ok := c.Next(nil); ok {
			got = append(got, e)
			continue
		}
		low, high, atGap := c.Rest()
		if !atGap {
			break
		}
		if descending {
			m.fill(max(numberOf(high)-50, 0), numberOf(high))
		} else {
			m.fill(numberOf(low), min(numberOf(low)+50, len(m.has)))
		}
	}
	if fmt.Sprint(got) != fmt.Sprint(want) {
		m.t.Fatalf("%d to %d, descending %t: got %d entries, want %d:\n%v\n%v", from, to, descending, len(got), len(want), got, want)
	}
}

func numberOf(text []byte) (n int) {
	_, _ = fmt.Sscanf(string(text), "key/%05d", &n) // a mistake fails the comparison
	return n
}

func TestSetMatchesAModel(t *testing.T) {
	const size = 1500
	for seed := range uint64(20) {
		rng := rand.New(rand.NewPCG(seed, 0))
		m := newModel(t, size)
		for range 150 {
			from := rng.IntN(size)
			to := min(from+rng.IntN(400), size)
			switch rng.IntN(8) {
			case 0:
				m.fill(from, to)
			case 1, 2:
				for n := from; n < to; n += 1 + rng.IntN(2) {
					m.put(n)
				}
			case 3:
				for n := from; n < to; n += 1 + rng.IntN(20)/19 {
					m.delete(n)
				}
			case 4:
				m.evicted = (seed%2 == 0 && m.cache.Evict()) || m.evicted
			default:
				m.check(from, to, rng.IntN(2) == 0)
			}
		}
		m.set.Clear()
		if m.cache.Bytes() != 0 || m.cache.Evict() {
			t.Errorf("seed %d: an empty cache has %d bytes", seed, m.cache.Bytes())
		}
	}
}

func TestBlocksStayFewAndSmall(t *testing.T) {
	const size = 5000
	m := newModel(t, size)
	m.fill(0, size)
	for n := range size {
		m.put(n)
	}
	if blocks := m.set.blocks.Len(); blocks < size/entriesMax || m.cache.Bytes() > 20*size || m.cache.Bytes() < 6*size {
		t.Errorf("%d entries take %d blocks and %d bytes", size, blocks, m.cache.Bytes())
	}
	// The entries of a queue leave from the start, and those of a stack from the end.
	for n := range size / 2 {
		m.delete(n)
		m.delete(size - 1 - n)
	}
	if blocks := m.set.blocks.Len(); blocks != 1 {
		t.Errorf("an empty range has %d blocks", blocks)
	}
}

func TestEvictionSparesWhatWasRead(t *testing.T) {
	for name, read := range map[string]func(*Set){
		"count": func(s *Set) { s.Count(textOf(0), textOf(10)) },
		"read": func(s *Set) {
			c := s.Read(textOf(0), textOf(10), false)
			c.Next(nil)
		},
	} {
		m := newModel(t, 30)
		m.fill(0, 10)
		m.fill(10, 20)
		m.fill(20, 30)
		read(m.set)
		m.cache.Evict()
		if gap, _ := m.set.FirstGap(textOf(0), textOf(30)); numberOf(gap) != 10 {
			t.Errorf("%s: the gap is at %s, want the range that was filled second", name, gap)
		}
	}
}

func TestFillKeepsWhatIsKnownBeyondItsBounds(t *testing.T) {
	m := newModel(t, 50)
	for n := range m.has {
		m.has[n] = true
	}
	m.fill(0, 20)
	m.fill(30, 50)
	m.fill(10, 40)
	if count, known := m.set.Count(textOf(0), textOf(50)); count != 50 || !known {
		t.Errorf("counted %d, known %t", count, known)
	}
}

func TestCallerMayReuseItsBuffers(t *testing.T) {
	m := newModel(t, 0)
	from, to, text := []byte("a"), []byte("c"), []byte("b")
	m.set.Fill(from, to, []Entry{{Text: text}})
	from[0], to[0], text[0] = 'x', 'x', 'x'
	c := m.set.Read([]byte("a"), []byte("c"), false)
	if e, ok := c.Next(text); !ok || string(e.Text) != "b" {
		t.Errorf("got %q, %t", e.Text, ok)
	}
}

func TestEmptiedBlockJoinsEitherNeighbor(t *testing.T) {
	const length = 2 * entriesMin
	for _, first := range []int{0, length} {
		m := newModel(t, 2*length)
		for n := range m.has {
			m.has[n] = true
		}
		m.fill(0, length)
		m.fill(length, 2*length)
		for n := range length {
			m.delete(first + n)
		}
		if blocks := m.set.blocks.Len(); blocks != 1 {
			t.Errorf("without the entries from %d on, the set has %d blocks", first, blocks)
		}
		m.check(0, len(m.has), false)
	}
}

func TestCountsWithinABlockWhoseStartIsAPrefixOfItsEnd(t *testing.T) {
	set := new(Cache).NewSet()
	set.Fill([]byte("a"), []byte("az"), []Entry{{Text: []byte("a")}, {Text: []byte("ab")}, {Text: []byte("ac")}})
	for _, c := range []struct {
		from, to string
		want     int
	}{{"a", "az", 3}, {"ab", "ac", 1}, {"ab", "ab", 0}, {"ad", "ab", 0}} {
		if count, known := set.Count([]byte(c.from), []byte(c.to)); count != c.want || !known {
			t.Errorf("%+v: counted %d, known %t", c, count, known)
		}
	}
}
