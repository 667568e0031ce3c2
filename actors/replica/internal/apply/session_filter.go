package apply

import (
	"bytes"
	"math/bits"

	"github.com/cespare/xxhash/v2"

	"github.com/ringmaster/ringmaster/actors/replica/rows"
)

// sessionFilter is a Bloom filter of a partition's stored sessions. Nearly every idempotency key is new, and without the
// filter its master would search the store twice to learn that: for the key and for its alias.
//
// The filter is only in memory. Keys pay for loading it, a piece at a time, so a partition without keys has none. Each write
// of rows adds its sessions before it is submitted, and no piece is read while a write is pending. So a loaded filter has
// every stored session. It can neither grow nor forget, and is loaded again instead.
type sessionFilter struct {
	// words is nil until the first key. All bits of a session are in one word, which costs one cache miss.
	words []uint64
	// added and deleted estimate the sessions in words, and how many of them are no longer stored.
	added, deleted int
	loaded         bool
	// next is the client at which loading continues, after wait further keys.
	next string
	wait int
}

const (
	// With sessionsPerWord, about one new key in 200 is searched in vain.
	sessionsPerWord = 4
	// A filter starts with filterWordsMin, and grows by the factor filterGrowth.
	filterWordsMin, filterGrowth = 128, 4
	// The filters of a node grow to one part in filterShare of Limits.SessionBytes, in addition to that limit.
	filterShare = 4
	// A piece is read for every keysPerPiece keys. It ends after pieceSessions or pieceBytes, because it blocks the loop.
	keysPerPiece, pieceSessions, pieceBytes = 32, 256, 256 << 10
)

// bitsOf returns the word of a client's hash, and its bits in that word.
func (f *sessionFilter) bitsOf(hash uint64) (word *uint64, mask uint64) {
	index, _ := bits.Mul64(hash, uint64(len(f.words)))
	for range 5 {
		mask |= 1 << (hash % 64)
		hash /= 64
	}
	return &f.words[index], mask
}

func (f *sessionFilter) add(client []byte) {
	if word, mask := f.bitsOf(xxhash.Sum64(client)); *word&mask != mask {
		*word |= mask
		f.added++
	}
}

// lacks reports whether the store certainly has no session of a client. f may be nil.
func (f *sessionFilter) lacks(client string) bool {
	if f == nil || !f.loaded {
		return false
	}
	word, mask := f.bitsOf(xxhash.Sum64String(client))
	return *word&mask != mask
}

// resize empties the filter if it is full and may grow, or if it is far above its limit. At the limit, it only gets less exact.
func (f *sessionFilter) resize(wordsMax int) {
	size := len(f.words)
	grows := f.added >= size*sessionsPerWord && 2*size <= wordsMax
	if grows || size > 2*wordsMax {
		*f = sessionFilter{words: make([]uint64, min(max(size*filterGrowth, filterWordsMin), wordsMax))}
	}
}

// loadFilter does one idempotency key's share of loading the filter. No write of rows may be pending.
func (c *changes) loadFilter() {
	f := c.pt.filter
	if f == nil {
		return
	}
	f.wait--
	if f.wait > 0 {
		return
	}
	bytesMax := c.env.PerGroup(c.env.Cfg.Limits.SessionBytes) / filterShare / rows.Count(c.group.next)
	f.resize(max(bytesMax/8, 1))
	f.wait = keysPerPiece
	if f.loaded || c.env.Planted("filter-starts-empty") {
		f.loaded = true
		return
	}
	prefix, to := rows.SessionSpan(c.space)
	count, size := 0, 0
	err := c.env.Cfg.Store.Scan(rows.SessionKey(c.space, f.next), to, func(key, value []byte) error {
		client := bytes.TrimPrefix(key, prefix)
		if count == pieceSessions || size >= pieceBytes {
			f.next = string(client)
			return rows.ErrStop
		}
		f.add(client)
		count++
		size += len(value)
		return nil
	})
	// Damage may hide sessions, so its piece is read again until it is repaired.
	f.loaded = err == nil
}

// noteSessions updates the filters with a write of rows.
func (s *State) noteSessions(ops []rows.Op) {
	for i := range ops {
		op := &ops[i]
		if op.Kind == rows.DeleteRange || !rows.IsSession(rows.RelativeKey(op.Key)) {
			continue
		}
		switch f := s.partitions[s.env.Group.Offset(rows.PartitionOf(op.Key))].filter; {
		case f.words == nil:
		case op.Kind == rows.Delete:
			f.deleted++
			if 2*f.deleted > f.added {
				*f = sessionFilter{}
			}
		case !s.env.Planted("filter-misses-writes"):
			f.add(rows.RelativeKey(op.Key)[1:])
		}
	}
}
