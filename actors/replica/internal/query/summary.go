package query

import (
	"bytes"
	"errors"
	"slices"

	"github.com/cespare/xxhash/v2"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/ringmaster/ringmaster/actors/index"
	"github.com/ringmaster/ringmaster/actors/replica/internal/apply"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/messages"
)

// summary knows which partitions of a group may have a value in the first fields of an index.
//
// Rows are sorted by partition first, so without it, a lookup seeks in each partition, and most seeks find nothing.
// An index that is sorted by group would make a split copy data. So each partition gets a Bloom filter in memory.
//
// A filter has at least the values of all committed entries: a scan adds those that exist, and from the start of
// that scan, the log adds all new ones. Removed values stay, and cost a seek, until the filter is full and built
// again. A partition without a filter is always read, so a filter may be dropped at any time.
type summary struct {
	env   *shared.Env
	kind  string
	index *index.Index
	// fields are the first fields of the index, whose values are hashed together.
	fields []*messages.IndexField
	// rowKey is the key of the IndexRow, and prefix starts the keys of the entries.
	rowKey, prefix []byte
	// parts are by offset. missing counts those without a filter.
	parts   []partSummary
	missing int
	scan    valueScan
	// usedAt is the tick of the newest lookup. No scan runs before pausedUntil.
	usedAt, pausedUntil uint64
	usage               shared.Usage
}

// partSummary is the filter of a partition whose index is ready; without a status, there is none.
type partSummary struct {
	valueFilter
	status *messages.IndexStatus
	// empty is set if the partition had no entries. Its index may be ready only because the kind has no actors.
	empty bool
}

// valueScan collects the values of one partition, in several steps.
type valueScan struct {
	offset uint32
	// from is the key at which it continues; nil before the first step.
	from   []byte
	hashes []uint64
}

// The memory of a hash or a filter's word, and that of a partSummary with its status.
const wordBytes, partBytes = 8, 160

// leadingValues returns how many whole values of some fields start a text, and their length. Package index has the encoding.
func leadingValues(fields []*messages.IndexField, text []byte) (count, length int) {
	for _, f := range fields {
		rest := text[length:]
		size := 1 + 8
		switch kind := protoreflect.Kind(f.GetType()); {
		case len(rest) == 0 || rest[0] == 0: // no value
			size = 1
		case kind == protoreflect.MessageKind:
			size = 1 + 12
		case kind == protoreflect.StringKind || kind == protoreflect.BytesKind:
			value, _, _ := bytes.Cut(rest, []byte{0, 1})
			size = len(value) + 2
		}
		if size > len(rest) {
			break
		}
		count++
		length += size
	}
	return count, length
}

// fixedFields returns how many of the first fields have only one value within each range of a lookup.
func fixedFields(matching *index.Selection) int {
	fixed, ranges := matching.Index.Fields, 0
	for _, b := range matching.Branches {
		for _, r := range b.Ranges {
			common := index.IDBytes
			for common < min(len(r.From), len(r.To)) && r.From[common] == r.To[common] {
				common++
			}
			count, _ := leadingValues(fixed, r.From[index.IDBytes:common])
			fixed = fixed[:count]
			ranges++
		}
	}
	if ranges == 0 {
		return 0
	}
	return len(fixed)
}

// valuesOf returns the summarized values of an entry without its ID.
func (s *summary) valuesOf(entry []byte) []byte {
	_, length := leadingValues(s.fields, entry)
	return entry[:length]
}

// candidates returns the partitions of a span that a lookup must read. s may be nil.
func (s *summary) candidates(span []*apply.Partition, matching *index.Selection) (list []*apply.Partition) {
	if s == nil {
		return span
	}
	probes := make([]shared.Probe, 0, 4)
	for _, b := range matching.Branches {
		for _, r := range b.Ranges {
			probes = append(probes, shared.ProbeOf(xxhash.Sum64(s.valuesOf(r.From[index.IDBytes:]))))
		}
	}
	parts := s.parts[span[0].Offset:]
	for i, pt := range span {
		if p := &parts[i]; p.status == nil || slices.ContainsFunc(probes, p.words.MayHave) {
			list = append(list, pt)
		}
	}
	return list
}

// note takes the effects of an applied entry.
func (s *summary) note(e *messages.Entry) {
	for _, t := range e.GetTurns() {
		if t.GetKind() == s.kind && int(t.GetOffset()) < len(s.parts) && s.parts[t.GetOffset()].empty {
			s.forget(t.GetOffset())
		}
	}
	for _, change := range e.GetIndexes() {
		offset := change.GetOffset()
		switch key := change.GetKey(); {
		case int(offset) >= len(s.parts): // a split has moved it
		case bytes.Equal(key, s.rowKey):
			s.forget(offset)
		case change.GetOperation() == apply.IndexPut && bytes.HasPrefix(key, s.prefix):
			s.add(offset, xxhash.Sum64(s.valuesOf(key[len(s.prefix):])))
		}
	}
}

// add adds a value to a partition's filter, or to the scan that builds it.
func (s *summary) add(offset uint32, hash uint64) {
	if p := &s.parts[offset]; p.status != nil {
		p.add(hash)
		if p.room < 0 {
			s.forget(offset)
		}
	} else if s.scan.from != nil && s.scan.offset == offset && !s.env.Planted("summary-misses-writes") {
		s.collect(hash)
	}
}

func (s *summary) collect(hash uint64) {
	s.scan.hashes = append(s.scan.hashes, hash)
	s.usage.Add(&s.env.Summaries, wordBytes)
}

// forget drops the filter of a partition, or the scan that builds it.
func (s *summary) forget(offset uint32) {
	if s.scan.offset == offset {
		s.scanNext()
	}
	if p := &s.parts[offset]; p.status != nil {
		s.usage.Add(&s.env.Summaries, -wordBytes*len(p.words))
		*p = partSummary{}
		s.missing++
	}
}

// scanNext ends the scan, and turns to the next partition.
func (s *summary) scanNext() {
	s.usage.Add(&s.env.Summaries, -wordBytes*len(s.scan.hashes))
	s.scan = valueScan{offset: (s.scan.offset + 1) % uint32(len(s.parts))}
}

// advance continues the scan of a partition whose index is ready. At the end, the partition gets its filter.
func (s *summary) advance(pt *apply.Partition, status *messages.IndexStatus, budget *shared.Budget) error {
	if s.scan.from == nil {
		s.scan.from = s.prefix
	}
	var last []byte
	err := pt.ScanIndex(s.scan.from, rows.PrefixEnd(s.prefix), func(key, _ []byte) error {
		if values := s.valuesOf(key[len(s.prefix):]); !bytes.Equal(values, last) {
			last = append(last[:0], values...)
			s.collect(xxhash.Sum64(values))
		}
		budget.Spend(len(key))
		if budget.Spent() {
			return rows.ErrStop
		}
		return nil
	})
	if errors.Is(err, rows.ErrStop) {
		s.scan.from = rows.PrefixEnd(slices.Concat(s.prefix, last)) // further entries with these values add nothing
		return nil
	}
	if err != nil {
		return err
	}
	s.parts[pt.Offset] = partSummary{newValueFilter(s.scan.hashes), status, len(s.scan.hashes) == 0}
	s.usage.Add(&s.env.Summaries, wordBytes*len(s.parts[pt.Offset].words))
	s.missing--
	s.scanNext()
	return nil
}
