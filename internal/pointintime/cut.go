package pointintime

import (
	"encoding/binary"
	"fmt"
	"math"
	"time"

	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/messages"
)

// A cut merges the logs of all groups, so that the entries that have passed are consistent at every moment.
//
// Ending each log at the same time is not enough, because the masters' clocks differ. One log could then have
// received a send that the other has not sent, which doubles money. Or one log could have deleted a send from its
// outbox that the other has not received, which loses money. So an entry waits until the sends that it receives
// were sent, and the sends that it reports as delivered were received.
//
// A transaction's turns name the entry that they depend on, in Turn.after. So a cut has a decision only with all prepared
// turns before it, and the end of a prepared turn only with its decision. The restored cluster finishes the rest.
//
// All these events were committed before the entry was proposed, so entries never wait for each other in a cycle.
// What still waits at the end depends on an entry after the time. The entries that have passed are thus the newest
// consistent cut, and no second pass is needed.
//
// For example, a send leaves at 14:04:01, and its receiver's slow clock dates it 14:03:59. A cut at 14:04 must leave out
// both turns, so it reaches only 14:03:59.
type cut struct {
	// apply gets the entries with effects that pass, decoded.
	apply   func(*entry) error
	streams streams
	// passed is the newest entry of each partition that has passed.
	passed []uint64
	// recovered is the set of partitions whose logs lost entries before the base backup; see skipLost.
	recovered map[uint64]bool
	// logs has the entries that wait, by group; groups lists its keys in the order of their first use.
	logs   map[uint64]*waitingLog
	groups []uint64
	// store takes the waiting entries beyond memory bytes. Many wait if a node uploads a backlog after an outage.
	store  *scratch
	memory int
}

// waitingBytes is the initial value of cut.memory. It is enough for several segments of each node.
const waitingBytes = 64 << 20

// waitingLog is a queue of consecutive entries: first those in memory, then those in the store.
type waitingLog struct {
	entries []*entry
	// stored counts the entries in the store, and next is the index of the first.
	stored, next uint64
	// The first entry's turns before checked depend on nothing that waits.
	checked int
}

// add queues the next entry of a group.
func (c *cut) add(e *entry) error {
	log := c.logs[e.group]
	if log == nil {
		log = &waitingLog{}
		c.logs[e.group] = log
		c.groups = append(c.groups, e.group)
	}
	if len(log.entries) == 0 || (log.stored == 0 && c.memory >= e.size()) {
		log.entries = append(log.entries, e)
		c.memory -= e.size()
		return nil
	}
	if log.stored == 0 {
		log.next = e.index
	}
	log.stored++
	value := binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64(nil, uint64(e.count)), uint64(e.time))
	return c.store.write(rows.Op{Kind: rows.Put, Key: rows.LogKey(e.group, e.index), Value: append(value, e.data...)})
}

// advance lets all entries pass that can. All logs were added up to the time covered.
func (c *cut) advance(covered time.Time) error {
	for moved := true; moved || c.skipLost(covered); {
		moved = false
		for _, group := range c.groups {
			for log := c.logs[group]; len(log.entries) > 0; {
				passed, err := c.pass(log)
				if err != nil {
					return err
				}
				if !passed {
					break
				}
				moved = true
			}
		}
	}
	return nil
}

// lostAfter exceeds the difference between the clocks of a healthy cluster.
const lostAfter = time.Minute

// skipLost frees the oldest turn that waits for a lost entry, and reports whether there was one.
//
// An atomic send can wait in a queue while its sender's group recovers from the loss of its majority. The index that
// it names then belongs to a later entry, or to none, and waiting for it would end the cut for good. Only time tells
// such an index from a valid one, so the cut trusts time only where a log has lost entries.
func (c *cut) skipLost(covered time.Time) bool {
	var oldest *waitingLog
	before := covered.Add(-lostAfter).UnixNano()
	for _, group := range c.groups {
		log := c.logs[group]
		if len(log.entries) == 0 {
			continue
		}
		e := log.entries[0]
		if rest := e.effects.GetTurns()[log.checked:]; e.time < before && len(rest) > 0 && c.recovered[rest[0].GetAfter().GetPartition()] {
			oldest, before = log, e.time
		}
	}
	if oldest != nil {
		oldest.checked++
	}
	return oldest != nil
}

// allows reports whether everything that a log's first entry depends on has passed.
func (c *cut) allows(log *waitingLog) bool {
	e := log.entries[0]
	for turns := e.effects.GetTurns(); log.checked < len(turns); log.checked++ {
		if t := turns[log.checked]; !c.hasPassed(t.GetAfter()) || !c.streams.wasSent(e.group, e.count, t) {
			return false
		}
	}
	return c.streams.wereReceived(e.group, e.effects.GetDelivered())
}

// hasPassed is true for nil, and for the entries of the base backup.
func (c *cut) hasPassed(at *messages.LogPosition) bool {
	return at.GetPartition() < uint64(len(c.passed)) && at.GetIndex() <= c.passed[at.GetPartition()]
}

// pass applies the first entry of a log, unless it must wait.
func (c *cut) pass(log *waitingLog) (passed bool, err error) {
	e := log.entries[0]
	if c.passed[e.group] < e.index-1 {
		return false, nil // the entry that splits this group off is still waiting
	}
	if len(e.data) > 0 {
		if e.effects == nil {
			if err := e.decode(); err != nil {
				return false, err
			}
		}
		if !c.allows(log) {
			return false, nil
		}
		c.streams.record(e.group, e.effects)
		if err := c.apply(e); err != nil {
			return false, err
		}
	}
	for p := e.group; p < e.group+uint64(e.count); p++ {
		c.passed[p] = max(c.passed[p], e.index)
	}
	log.entries[0], log.checked = nil, 0
	log.entries = log.entries[1:]
	c.memory += e.size()
	return true, c.refill(e.group, log)
}

// refill moves the next entry from the store to memory, if the log has none there.
func (c *cut) refill(group uint64, log *waitingLog) error {
	if len(log.entries) > 0 || log.stored == 0 {
		return nil
	}
	key := rows.LogKey(group, log.next)
	value, found, err := c.store.Get(key)
	if !found {
		return temporaryError(fmt.Errorf("read entry %d of group %d: %w", log.next, group, err))
	}
	e := &entry{
		group: group, index: log.next, data: value[16:],
		count: int(binary.BigEndian.Uint64(value)), time: int64(binary.BigEndian.Uint64(value[8:])),
	}
	log.entries = append(log.entries, e)
	c.memory -= e.size()
	log.stored, log.next = log.stored-1, log.next+1
	return c.store.write(rows.Op{Kind: rows.Delete, Key: key})
}

// complete returns the time up to which no entry waits.
func (c *cut) complete() int64 {
	until := int64(math.MaxInt64)
	for _, log := range c.logs {
		if len(log.entries) > 0 && log.entries[0].effects != nil {
			until = min(until, log.entries[0].time-1)
		}
	}
	return until
}
