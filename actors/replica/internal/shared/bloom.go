package shared

// bloomHashes is the number of bits for each value.
const bloomHashes = 6

// Bloom is a Bloom filter that keeps all bits of a value in one word, so a test reads memory once.
type Bloom []uint64

// Probe selects a value's word and its bits in a filter of any size.
type Probe struct{ place, bits uint64 }

// ProbeOf returns the probe for the hash of a value.
func ProbeOf(hash uint64) Probe {
	p := Probe{place: hash >> 36}
	for range bloomHashes {
		p.bits |= 1 << (hash % 64)
		hash /= 64
	}
	return p
}

// word scales the 28 bits of a place to the filter.
func (b Bloom) word(p Probe) *uint64 { return &b[p.place*uint64(len(b))>>28] }

// MayHave returns false only if the value was never added.
func (b Bloom) MayHave(p Probe) bool { return *b.word(p)&p.bits == p.bits }

// Add adds a value.
func (b Bloom) Add(p Probe) { *b.word(p) |= p.bits }
