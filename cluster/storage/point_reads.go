package storage

import (
	"errors"
	"io"
	"sync/atomic"

	"github.com/cockroachdb/pebble/v2"
)

const (
	// bottomFilterBits per row rule out about 94% of the missing rows. Larger filters would outgrow the cache sooner.
	bottomFilterBits = 6
	// cacheBytesPerRow leaves room for the bottom level's filters, beside the other filters and the indexes of all tables.
	cacheBytesPerRow = 2
	// choiceReads is the number of reads between two choices of the method, and surveyReads between two looks at the tables.
	choiceReads = 256
	surveyReads = 256 * choiceReads
)

// pointReads reads single rows with the cheaper of two methods, which have the same results.
//
// Pebble's Get stops at the newest version of a row, but ignores the bloom filters of the bottom level. So it loads a block
// for each missing row, such as that of a new actor. An iterator can use those filters, but always searches all levels.
type pointReads struct {
	db         *pebble.DB
	cacheBytes uint64

	// choices has one element for each type of row: while new actors are missing, sessions are in every level.
	choices [256]readChoice
}

// readChoice is the method for one type of row.
type readChoice struct {
	// reads counts all reads, and misses those since the last choice that found no row.
	reads, misses atomic.Uint64
	// filtersHelp is the result of the last look at the tables, and filtered the last choice.
	filtersHelp, filtered atomic.Bool
}

func (p *pointReads) choiceFor(key []byte) *readChoice {
	const typeOffset = 1 + 8 // after the prefix and the space; see package rows
	if len(key) <= typeOffset {
		return &p.choices[0]
	}
	return &p.choices[key[typeOffset]]
}

// get returns a value that is valid until closer is closed. closer is nil if the row is missing.
func (p *pointReads) get(from pebble.Reader, key []byte) (value []byte, closer io.Closer, err error) {
	c := p.choiceFor(key)
	if reads := c.reads.Add(1); reads%choiceReads == 0 {
		p.choose(c, reads)
	}
	if c.filtered.Load() {
		value, closer, err = getFiltered(from, key)
	} else {
		value, closer, err = from.Get(key)
	}
	if errors.Is(err, pebble.ErrNotFound) {
		c.misses.Add(1)
		return nil, nil, nil
	}
	return value, closer, err
}

func (p *pointReads) choose(c *readChoice, reads uint64) {
	if reads%surveyReads == choiceReads {
		levels, err := p.db.SSTables()
		c.filtersHelp.Store(err == nil && filtersHelp(levels[len(levels)-1], p.cacheBytes))
	}
	mostlyMissing := c.misses.Swap(0) > choiceReads/2
	c.filtered.Store(mostlyMissing && c.filtersHelp.Load())
}

// filtersHelp reports whether the cache is too small for some tables, but large enough for their filters. A filter is
// much larger than a block, so it must not be loaded for each read.
func filtersHelp(tables []pebble.SSTableInfo, cacheBytes uint64) bool {
	var size, count uint64
	for _, table := range tables {
		size += table.Size
		count += table.TableStats.NumEntries
	}
	return size > cacheBytes && count*cacheBytesPerRow <= cacheBytes
}

// getFiltered is Pebble's Get with the filters of all levels.
func getFiltered(from pebble.Reader, key []byte) ([]byte, io.Closer, error) {
	it, err := from.NewIter(&pebble.IterOptions{UseL6Filters: true})
	if err != nil {
		return nil, nil, err
	}
	// The prefix of a key is the whole key.
	if it.SeekPrefixGE(key) {
		if value, err := it.ValueAndErr(); err == nil {
			return value, it, nil
		}
	}
	if err := it.Close(); err != nil { // it returns the iterator's error
		return nil, nil, err
	}
	return nil, nil, pebble.ErrNotFound
}
