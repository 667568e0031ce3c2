package launch

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/sim/internal/virtual"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// This file simulates the receiver of a change feed. It follows the manual: it keeps one version and checkpoint for
// each partition, and no record of deleted rows. It fails at times, and loses a version.

// States of change feeds.
const (
	ProbeStaleChange = "a mirror ignored a change that it had"
	ProbeVanished    = "a copy removed a vanished row from a mirror"
	ProbeMirrorLost  = "a mirror asked for a new copy"
)

// mirror is what an endpoint has stored of one partition.
type mirror struct {
	newest, checkpoint string
	rows               map[mirrorKey]*messages.Change
	// copied is set between the end of a copy and the start of the next one. lost is set from the loss of the
	// version until the end of a copy.
	copied, lost bool
	// index is the log entry of the newest change, and downUntil the end of an outage.
	index     uint64
	downUntil int64
}

// mirrorKey names a state, or with a bucket an entry.
type mirrorKey struct{ key, bucket, entry string }

func (e *Endpoint) mirrorOf(partition uint64) *mirror {
	if e.mirrors[partition] == nil {
		e.mirrors[partition] = &mirror{rows: map[mirrorKey]*messages.Change{}}
	}
	return e.mirrors[partition]
}

// serveBatch handles one request of a change feed.
func (e *Endpoint) serveBatch(id string, batch *messages.ChangeBatch) error {
	m := e.mirrorOf(batch.GetPartition())
	if e.Rand.IntN(30) == 0 {
		m.downUntil = e.Scheduler.Now() + int64(virtual.Between(e.Rand, time.Millisecond, 6*time.Second))
	}
	if !e.Healthy && e.Scheduler.Now() < m.downUntil {
		e.LastFailed = id
		return errors.New("rejected")
	}
	if !e.Healthy && e.Rand.IntN(100) == 0 && batch.GetFrom().GetVersion() != "" && e.isNext(batch) {
		m.newest, m.checkpoint, m.lost = "", "", true
	}
	if want := batch.GetPreviousCheckpoint(); m.checkpoint != "" && want != "" && m.checkpoint != want {
		return protocol.CheckpointMismatch(m.checkpoint)
	}
	if !e.Healthy && len(batch.GetChanges()) > 1 && e.Rand.IntN(20) == 0 {
		return protocol.ErrBatchTooLarge
	}
	if batch.GetFrom().GetVersion() > m.newest {
		e.Journal.Probe(ProbeMirrorLost)
		if !m.lost {
			e.Journal.Violate("a feed leaves no gap", "%s is at %s, but got the changes after {%v}", e.Name, m.newest, batch.GetFrom())
		}
		return protocol.ErrCopyWanted
	}
	for _, c := range batch.GetChanges() {
		if c.GetVersion() <= m.newest {
			e.Journal.Probe(ProbeStaleChange)
			continue
		}
		e.applyChange(m, c)
		m.checkpoint = batch.GetCheckpoint()
	}
	if !e.Healthy && e.Rand.IntN(30) == 0 {
		return errors.New("the response was lost")
	}
	return nil
}

// isNext reports whether a batch continues the committed cursor. A mirror that loses its version at any other moment
// could go unnoticed until the partition changes again.
func (e *Endpoint) isNext(batch *messages.ChangeBatch) bool {
	return e.Cursor(batch.GetPartition()).GetFeed().GetVersion() == batch.GetFrom().GetVersion() &&
		batch.GetFrom().GetVersion() == e.mirrorOf(batch.GetPartition()).newest
}

func (e *Endpoint) applyChange(m *mirror, c *messages.Change) {
	if c.GetIndex() != 0 && !e.Log.Abandoned {
		e.checkChange(m, c)
	}
	m.newest = c.GetVersion()
	switch at := (mirrorKey{c.GetKey(), c.GetBucket(), string(c.GetEntry())}); c.GetType() {
	case messages.ChangeType_CHANGE_TYPE_STATE_UNSPECIFIED, messages.ChangeType_CHANGE_TYPE_ENTRY:
		m.rows[at] = c
	case messages.ChangeType_CHANGE_TYPE_ENTRY_DELETED:
		delete(m.rows, at)
	case messages.ChangeType_CHANGE_TYPE_ACTOR_DELETED, messages.ChangeType_CHANGE_TYPE_ACTOR_ERASED:
		maps.DeleteFunc(m.rows, func(k mirrorKey, _ *messages.Change) bool { return k.key == c.GetKey() })
	case messages.ChangeType_CHANGE_TYPE_COPY_STARTED:
		m.copied, m.index = false, 0
	case messages.ChangeType_CHANGE_TYPE_COPY_ENDED:
		epoch, _, _ := strings.Cut(c.GetVersion(), "-")
		before := len(m.rows)
		maps.DeleteFunc(m.rows, func(_ mirrorKey, row *messages.Change) bool { return row.GetVersion() < epoch })
		if len(m.rows) < before {
			e.Journal.Probe(ProbeVanished)
		}
		m.copied, m.lost = true, false
	}
}

// checkChange checks that a change belongs to a committed turn, and that no earlier turn of its actor was left out.
func (e *Endpoint) checkChange(m *mirror, c *messages.Change) {
	found, skipped := false, uint64(0)
	for _, t := range e.Log.Turns()[actors.ActorID{Kind: e.Kind, Key: c.GetKey()}] {
		switch changes := protocol.ChangesData(t.Message); {
		case t.Message.GetErasure() != nil && t.Index >= c.GetIndex():
			found = found || t.Index == c.GetIndex()
			skipped = 0 // it removes the earlier changes
		case changes && t.Index == c.GetIndex():
			found = true
		case changes && m.index != 0 && m.index < t.Index && t.Index < c.GetIndex():
			skipped = t.Index
		}
	}
	switch {
	case !found:
		e.Journal.Violate("mirrors get only committed changes", "%s got %v", e.Name, c)
	case c.GetIndex() < m.index:
		e.Journal.Violate("changes are delivered in order", "%s got %v after a change of entry %d", e.Name, c, m.index)
	case skipped != 0:
		e.Journal.Violate("a feed delivers every change", "%s got %v without the change of entry %d", e.Name, c, skipped)
	}
	m.index = c.GetIndex()
}

// Mirrored returns the state of an actor in the mirror, and the sorted keys of its buckets' entries.
func (e *Endpoint) Mirrored(partition uint64, key string) (state []byte, entries []string) {
	rows := e.mirrorOf(partition).rows
	for at := range rows {
		if at.key == key && at.bucket != "" {
			entries = append(entries, at.entry)
		}
	}
	slices.Sort(entries)
	return rows[mirrorKey{key: key}].GetValue(), entries
}

// mirrorDifference describes a difference between the mirror and the committed state; "" if there is none.
func (e *Endpoint) mirrorDifference() string {
	want := map[mirrorKey]string{}
	for p := uint64(1); p <= uint64(e.Partitions); p++ {
		for key, row := range e.Log.StateRows(p, e.Kind) {
			want[mirrorKey{key: key}] = string(row.GetState())
			e.Log.Stored(actors.ActorID{Kind: e.Kind, Key: key}).Buckets(func(bucket string, entry, value []byte) {
				if !protocol.IsRelationBucket(bucket) {
					want[mirrorKey{key, bucket, string(entry)}] = string(value)
				}
			})
		}
	}
	var differences []string
	for p := uint64(1); p <= uint64(e.Partitions); p++ {
		if c := e.Cursor(p); !e.mirrorOf(p).copied || c.GetFeed().GetCopy() != nil || c.GetFailure() != nil {
			return fmt.Sprintf("partition %d has no complete copy, or a failing batch: %v", p, c)
		}
		for at, c := range e.mirrorOf(p).rows {
			if value, exists := want[at]; !exists || value != string(c.GetValue()) {
				differences = append(differences, fmt.Sprintf("the mirror has %x for %q, want %x (%v)", c.GetValue(), at, value, exists))
			}
			delete(want, at)
		}
	}
	for at := range want {
		differences = append(differences, fmt.Sprintf("the mirror lacks %q", at))
	}
	if len(differences) == 0 {
		return ""
	}
	return slices.Min(differences)
}
