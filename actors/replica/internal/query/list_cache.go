package query

import (
	"bytes"
	"math"
	"slices"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/index"
	"github.com/ringmaster/ringmaster/actors/replica/internal/apply"
	"github.com/ringmaster/ringmaster/actors/replica/internal/ranges"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

const (
	// cachedTicks is how long a cached list outlasts its last question: ten minutes.
	cachedTicks = 12_000
	// listCacheShare is the fraction of the activations' memory that a node's cached lists may take.
	listCacheShare = 2
)

// listCache keeps the keys of kinds and the entries of indexes in one order for the whole group.
//
// The store sorts rows by partition first, so that a split copies nothing. A page from the store must therefore seek in each
// partition, and a filter with "in" for each of its values. A second order on disk would make every replica pay for each write, and
// would need its own erasure and repair. So the replica that answers lists keeps that order in memory, for the ranges that they read.
//
// A cached range is exact at the applied entry: it is loaded from the committed state within one question, and then gets each change
// from the log. What the cache lacks is read from the partitions, so any range may be dropped between two questions.
type listCache struct {
	env   *shared.Env
	state *apply.State
	log   Log
	// status returns the status of an index in a partition. hasRow is false if no IndexRow states it.
	status func(pt *apply.Partition, kind string, x *index.Index) (status *messages.IndexStatus, hasRow bool, err error)

	lists  []*cachedList
	memory ranges.Cache
	usage  shared.Usage
	// noted is the newest entry whose changes the lists have.
	noted uint64
}

// cachedList is the keys of a kind, or the entries of one index. The source of each is the offset of its partition.
type cachedList struct {
	set  *ranges.Set
	kind string
	// index is nil for the keys. Those of a workflow leave out the workers of maps.
	index        *index.Index
	hidesWorkers bool
	// all is the range of all entries. The search for a gap to fill starts at filledTo.
	all      index.Range
	filledTo []byte
	// usedAt is the tick of the newest question. Nothing is loaded before pausedUntil.
	usedAt, pausedUntil uint64

	// rowKey is the key of the IndexRow. In the log, the keys of the index's entries start with head, and then all.From.
	rowKey, head []byte
	// checks are by offset. ready is the status of the first partition; nil unless all are known to be ready.
	checks []indexCheck
	ready  *messages.IndexStatus
}

// indexCheck is what is known about an index in one partition.
type indexCheck uint8

const (
	unchecked indexCheck = iota
	// readyWhileEmpty: the partition has no actor of the kind, and so no IndexRow.
	readyWhileEmpty
	readyByRow
)

// open returns the cached keys of a kind, or the entries of its index x, as of the applied entry. It returns nil if the cache can't
// answer for a span.
func (c *listCache) open(span []*apply.Partition, b *actors.Behavior, x *index.Index) *cachedList {
	// One partition is in order already, and the source of an entry is one byte.
	if len(span) != c.state.Count() || len(span) == 1 || len(span) > math.MaxUint8+1 {
		return nil
	}
	// The rows of a snapshot or a restore reach the store without turns, so the cache would miss them.
	if !c.log.RowsLoaded() || c.state.WaitsForRestore() != "" {
		return nil
	}
	c.catchUp() // a master answers questions before Reader.Applied is called
	i := slices.IndexFunc(c.lists, func(l *cachedList) bool { return l.is(b.Kind(), x) })
	if i < 0 {
		i = len(c.lists)
		c.lists = append(c.lists, c.newList(b, x))
	}
	l := c.lists[i]
	l.usedAt = c.env.Tick
	if x != nil && !c.checkIndex(l) {
		return nil
	}
	return l
}

func (l *cachedList) is(kind string, x *index.Index) bool {
	if l.index == nil || x == nil {
		return l.index == x && l.kind == kind
	}
	return l.index.ID == x.ID && l.kind == kind
}

func (c *listCache) newList(b *actors.Behavior, x *index.Index) *cachedList {
	l := &cachedList{set: c.memory.NewSet(), kind: b.Kind(), index: x}
	if x == nil {
		l.all = keyRange(&messages.ListActors{}, false)
		l.hidesWorkers = hasWorkers(b)
	} else {
		l.all = index.Range{From: index.Prefix(x.ID), To: append(index.Prefix(x.ID), math.MaxUint8)}
		l.rowKey = rows.IndexKey(l.kind, x.ID)
		l.head = rows.IndexEntryKey(l.kind, nil)
		l.checks = make([]indexCheck, c.state.Count())
	}
	l.filledTo = l.all.From
	return l
}

// checkIndex reports whether a list's index is ready in all partitions. If not, the partitions answer, and say why.
func (c *listCache) checkIndex(l *cachedList) bool {
	if l.ready != nil {
		return true
	}
	l.checks[0] = unchecked // only its status is kept
	var first *messages.IndexStatus
	for offset, pt := range c.state.Partitions() {
		if l.checks[offset] != unchecked {
			continue
		}
		status, hasRow, err := c.status(pt, l.kind, l.index)
		if err != nil || !status.GetReady() {
			return false
		}
		l.checks[offset] = readyWhileEmpty
		if hasRow {
			l.checks[offset] = readyByRow
		}
		if offset == 0 {
			first = status
		}
	}
	l.ready = first
	return true
}

// catchUp passes the newly applied entries to the lists. It must run before their rows are written.
func (c *listCache) catchUp() {
	if len(c.lists) > 0 && c.noted < c.state.Applied {
		shared.Invariant(c.noted >= c.state.Stored, "the cached lists have missed the entries after %d", c.noted)
		unseen := c.state.WaitingFrom(c.noted + 1)
		for i := range unseen {
			for _, l := range c.lists {
				c.note(l, unseen[i].Effects())
			}
		}
		c.trim()
	}
	c.noted = c.state.Applied
}

// note passes the effects of an entry to a list.
func (c *listCache) note(l *cachedList, e *messages.Entry) {
	for _, t := range e.GetTurns() {
		if t.GetState() != nil && t.GetKind() == l.kind && c.state.Serves(t.GetOffset()) {
			l.noteState(t)
		}
	}
	if l.index == nil || c.env.Planted("summary-misses-writes") {
		return
	}
	for _, change := range e.GetIndexes() {
		if c.state.Serves(change.GetOffset()) {
			l.noteIndex(change)
		}
	}
}

func (l *cachedList) noteState(t *messages.Turn) {
	switch {
	case l.index != nil:
		if l.checks[t.GetOffset()] == readyWhileEmpty {
			l.checks[t.GetOffset()], l.ready = unchecked, nil
		}
	case t.GetState().GetDeleted():
		l.set.Delete([]byte(t.GetKey()))
	case !l.hidesWorkers || !protocol.IsMapWorker(t.GetKey()):
		l.set.Put(ranges.Entry{Text: []byte(t.GetKey()), Source: uint8(t.GetOffset())})
	}
}

func (l *cachedList) noteIndex(change *messages.IndexChange) {
	if bytes.Equal(change.GetKey(), l.rowKey) {
		l.checks[change.GetOffset()], l.ready = unchecked, nil
		return
	}
	entry, ofKind := bytes.CutPrefix(change.GetKey(), l.head)
	if !ofKind || !bytes.HasPrefix(entry, l.all.From) {
		return
	}
	switch change.GetOperation() {
	case apply.IndexPut:
		l.set.Put(ranges.Entry{Text: entry, Source: uint8(change.GetOffset())})
	case apply.IndexDelete:
		l.set.Delete(entry)
	case apply.IndexDeletePrefix:
		l.set.Clear()
	}
}

func (c *listCache) memoryLimit() int { return c.env.Cfg.Limits.ActivationBytes / listCacheShare }

// hasRoom reports whether the cache may load ranges that no question needs. It leaves an eighth to the others.
func (c *listCache) hasRoom() bool {
	return c.env.CachedLists.Load() < c.env.Within(c.memoryLimit())/8*7
}

// trim counts the memory of the lists, and evicts ranges while the node's lists have too much.
func (c *listCache) trim() {
	for {
		c.usage.Set(&c.env.CachedLists, c.memory.Bytes())
		if !c.usage.Excessive(c.env.Node, c.env.CachedLists.Load(), c.memoryLimit()) || !c.memory.Evict() {
			return
		}
		c.env.Reached("a cached range of a list was evicted")
	}
}

// ticked drops the lists that nobody reads, so that writes stop paying for them.
func (c *listCache) ticked() {
	c.lists = slices.DeleteFunc(c.lists, func(l *cachedList) bool {
		if c.env.Tick-l.usedAt <= cachedTicks {
			return false
		}
		l.set.Clear()
		return true
	})
	c.trim() // the limit changes with the node's free memory
}

func (c *listCache) dropAll() {
	c.lists, c.memory = nil, ranges.Cache{}
	c.trim()
}
