package valuelog

import (
	"context"
	"maps"
	"slices"
)

// usage is the size of a file, and an estimate of its large values that are in use.
type usage struct {
	file       *file
	size, live uint64
	newest     bool
}

// prefixBytes of a key name the rows of a partition, or the log of a group.
const prefixBytes = 9

// sizes estimates the bytes in files by the prefix of their keys.
type sizes struct {
	sorted []string
	bytes  map[string]uint64
}

// survey estimates the use of all files from their probes. Without check, all probes count as in use.
func (c *Collector) survey(ctx context.Context, check bool) ([]usage, error) {
	var all []usage
	s := &sizes{bytes: map[string]uint64{}}
	files := c.log.files.inUse()
	for i, f := range files {
		u := usage{file: f, size: f.size.Load(), newest: i == len(files)-1}
		probes, err := readReferences(c.log.db, rowProbes, f.number)
		if err == nil && check {
			probes, err = inUse(c.log.db, &c.log.mark, probes)
		}
		if err != nil {
			return nil, err
		}
		live := map[uint64]bool{} // a log entry and a row may share a cell
		for _, p := range probes {
			first, end := p.cells()
			s.bytes[string(p.key[:min(len(p.key), prefixBytes)])] += (end - first) * cellBytes
			for cell := first; cell < end && p.length >= largeBytes; cell++ {
				live[cell] = true
			}
		}
		u.live = min(uint64(len(live))*cellBytes, u.size)
		all = append(all, u)
		if ctx.Err() != nil {
			return nil, ctx.Err()
		}
	}
	s.sorted = slices.Sorted(maps.Keys(s.bytes))
	c.sizes.Store(s)
	return all, nil
}

// EstimateBytes estimates what files hold for the rows with from <= key < to, as of the newest
// sweep. It compares only the first nine bytes of their keys.
func (c *Collector) EstimateBytes(from, to []byte) (bytes uint64) {
	s := c.sizes.Load()
	first, _ := slices.BinarySearch(s.sorted, string(from))
	for _, prefix := range s.sorted[first:] {
		if prefix >= string(to) {
			break
		}
		bytes += s.bytes[prefix]
	}
	return bytes
}
