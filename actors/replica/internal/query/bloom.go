package query

// A Bloom filter starts with bloomBits for each value, and is wrong about one absent value in 1,000. It is full at
// twice as many values, with about one in 100.
const (
	bloomBits   = 24
	bloomHashes = 6
)

// bloom is a Bloom filter that keeps all bits of a value in one word, so a test reads memory once.
type bloom struct {
	words []uint64
	// room is how many more values it takes until it is full.
	room int
}

// probe selects a value's word and its bits in a filter of any size.
type probe struct{ place, bits uint64 }

func probeOf(hash uint64) probe {
	p := probe{place: hash >> 36}
	for range bloomHashes {
		p.bits |= 1 << (hash % 64)
		hash /= 64
	}
	return p
}

func newBloom(hashes []uint64) bloom {
	words := len(hashes)*bloomBits/64 + 4
	b := bloom{words: make([]uint64, words), room: 2 * words * 64 / bloomBits}
	for _, hash := range hashes {
		b.add(probeOf(hash))
	}
	return b
}

// word scales the 28 bits of a place to the filter.
func (b *bloom) word(p probe) *uint64 { return &b.words[p.place*uint64(len(b.words))>>28] }

func (b *bloom) mayHave(p probe) bool { return *b.word(p)&p.bits == p.bits }

func (b *bloom) mayHaveAny(probes []probe) (may bool) {
	for _, p := range probes {
		may = may || b.mayHave(p)
	}
	return may
}

func (b *bloom) add(p probe) {
	if !b.mayHave(p) {
		*b.word(p) |= p.bits
		b.room--
	}
}
