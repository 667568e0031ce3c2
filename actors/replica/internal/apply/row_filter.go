package apply

import (
	"bytes"

	"github.com/cespare/xxhash/v2"

	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
)

// rowFilter is a Bloom filter of a partition's stored rows of one type. A missing row is the most expensive to read,
// because the store must search all its levels.
//
// A filter is only in memory. The reads that it would have saved pay for loading it, a piece at a time. It is created while no
// write of rows is pending, and each later write adds its rows before it is submitted. So a loaded filter has every stored row.
type rowFilter struct {
	// layers grow in size, and the last one takes new rows. words is their total size, and room what the last one has left.
	layers                []shared.Bloom
	words, wordsMax, room int
	// added and deleted estimate the rows in the layers, and how many of them are no longer stored.
	added, deleted int

	// from and to bound the rows that are left to load. The next piece is due after wait further misses.
	from, to        []byte
	wait            int
	reading, loaded bool
}

const (
	// With rowsPerWord, a layer is wrong about one missing row in 200.
	rowsPerWord = 4
	// The first layer has layerWordsMin, and each further one layerGrowth times as many as all before it.
	layerWordsMin, layerGrowth = 128, 3
	// A partition with fewer than missesMin misses loads nothing.
	missesMin = 4
	// Loading rowsPerMiss rows, or bytesPerMiss bytes, costs about as much as one search for a missing row.
	rowsPerMiss, bytesPerMiss = 32, 16 << 10
)

func newRowFilter(from, to []byte) *rowFilter { return &rowFilter{from: from, to: to, wait: missesMin} }

func (f *rowFilter) mayHave(p shared.Probe) bool {
	for _, layer := range f.layers {
		if layer.MayHave(p) {
			return true
		}
	}
	return false
}

// lacks reports whether the store certainly has no row at a key. f may be nil.
func (f *rowFilter) lacks(key []byte) bool {
	return f != nil && f.loaded && !f.mayHave(shared.ProbeOf(xxhash.Sum64(key)))
}

// add adds the hash of a key. At its limit, the filter only gets less exact.
func (f *rowFilter) add(hash uint64) {
	p := shared.ProbeOf(hash)
	if f.mayHave(p) {
		return
	}
	// A small last layer would soon match every key, so the one before it takes all memory that is left.
	if left := f.wordsMax - f.words; f.room <= 0 && left > f.words {
		size := max(layerGrowth*f.words, layerWordsMin)
		if left < 3*size {
			size = left
		}
		f.layers = append(f.layers, make(shared.Bloom, size))
		f.words += size
		f.room = size * rowsPerWord
	}
	f.layers[len(f.layers)-1].Add(p)
	f.added++
	f.room--
}

// fits reports whether the filter is worth keeping under a limit, which changes with the node's free memory.
func (f *rowFilter) fits(wordsMax int) bool {
	overfull := f.room < 0
	return f.words <= 2*wordsMax && (!overfull || wordsMax <= 2*f.words)
}

// written takes an operation on one row. A filter can't forget, so it returns nil once half of its rows are deleted.
func (f *rowFilter) written(op *rows.Op) *rowFilter {
	if op.Kind != rows.Delete {
		f.add(xxhash.Sum64(op.Key))
		return f
	}
	f.deleted++
	if 2*f.deleted > f.added {
		return nil
	}
	return f
}

// missed counts a search for a missing row, and returns the next piece if that is due. A piece costs about price misses.
func (f *rowFilter) missed(wordsMax, price int) *FilterPiece {
	f.wordsMax = wordsMax
	if f.loaded || f.reading {
		return nil
	}
	f.wait--
	if f.wait > 0 {
		return nil
	}
	f.reading = true
	return &FilterPiece{filter: f, from: f.from, to: f.to, price: price}
}

// FilterPiece is one step in loading a filter.
type FilterPiece struct {
	filter   *rowFilter
	from, to []byte
	price    int

	hashes []uint64
	bytes  int
	last   bool
}

func (p *FilterPiece) cost() int { return max(len(p.hashes)/rowsPerMiss, p.bytes/bytesPerMiss) }

// Read scans the rows of the piece. Any goroutine may call it.
func (p *FilterPiece) Read(store rows.Store) {
	err := store.Scan(p.from, p.to, func(key, value []byte) error {
		if p.cost() >= p.price {
			p.from = bytes.Clone(key)
			return rows.ErrStop
		}
		p.hashes = append(p.hashes, xxhash.Sum64(key))
		p.bytes += len(value)
		return nil
	})
	// Damage may hide rows, so its piece is read again until it is repaired.
	p.last = err == nil
}

// Deliver adds the rows of Read to the filter, on the loop. That is harmless if the partition has dropped the filter.
func (p *FilterPiece) Deliver() {
	f := p.filter
	for _, hash := range p.hashes {
		f.add(hash)
	}
	f.from = p.from
	f.wait = max(p.cost(), p.price)
	f.reading, f.loaded = false, p.last
}
