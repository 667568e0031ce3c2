package query

import "github.com/ringmaster/ringmaster/actors/replica/internal/shared"

// A filter starts with bitsPerValue, and is wrong about one absent value in 1,000. It is full at twice as many values,
// with about one in 100.
const bitsPerValue = 24

// valueFilter is a Bloom filter of the indexed values of a partition.
type valueFilter struct {
	words shared.Bloom
	// room is how many more values it takes until it is full.
	room int
}

func newValueFilter(hashes []uint64) valueFilter {
	words := len(hashes)*bitsPerValue/64 + 4
	f := valueFilter{words: make(shared.Bloom, words), room: 2 * words * 64 / bitsPerValue}
	for _, hash := range hashes {
		f.add(hash)
	}
	return f
}

func (f *valueFilter) add(hash uint64) {
	if p := shared.ProbeOf(hash); !f.words.MayHave(p) {
		f.words.Add(p)
		f.room--
	}
}
