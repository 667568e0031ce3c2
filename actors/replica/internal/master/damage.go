package master

import (
	"bytes"
	"fmt"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/index"
	"github.com/ringmaster/ringmaster/actors/replica/internal/apply"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/actors/replica/turns"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// reloadTicks is the interval at which a master tries to load pending work whose rows are damaged.
const reloadTicks = 4

// checkReadable returns the damage in the pending work that a master reads only after it has loaded.
func (m *Master) checkReadable(pt *apply.Partition) error {
	from, to := rows.WorkSpan(pt.Space)
	if damage := rows.DamageIn(rows.RecordedDamage(m.env.Cfg.Store), from, to); len(damage) > 0 {
		return &rows.DamageError{Damage: damage[0]}
	}
	_, err := subscriptionKeys(pt)
	return err
}

// awaitRepair makes the master wait because it cannot read its pending work. The replica stays the leader,
// because a repair may need to learn what is committed.
func (m *Master) awaitRepair() {
	m.reset()
	m.mode.Set(shared.BlockLoading, true)
	m.reloadAt = m.env.Tick + reloadTicks
}

// reload tries again to load the pending work, once the pause of awaitRepair is over.
func (m *Master) reload() {
	if m.reloadAt != 0 && m.env.Tick >= m.reloadAt && m.mode.Allows(shared.ActivityLoad) {
		m.load()
		m.env.Wake()
	}
}

// activateDamaged handles the queue of an actor whose state cannot be read. If no replica repairs the state,
// the turns that replace or delete it still run.
func (rn *runner) activateDamaged(a *activation, run *turnRun, cause error) {
	var err error
	replaceable := rn.env.Unrepaired(cause)
	if replaceable {
		err = rn.loadTimers(a)
	}
	for _, t := range a.takeRefused(func(t *turn) bool { return !replaceable || err != nil || t.needsReadableState() }) {
		rn.reads.answerError(t, rn.env.ErrorReply(t.req.Call, rows.ReadError(cause)))
	}
	if len(a.queue) == 0 {
		return
	}
	// The version is lost with the row. It must not be 0, or a turn that changes only timers would write an empty state.
	a.state, a.version, a.changed = nil, 1, rn.pipeline.newest[a.pt.Offset]
	a.warm, a.damaged = true, true
	run.Start = &turns.Start{Stored: actors.Stored{Timers: a.timers}, Buckets: &a.buckets, Unreadable: true}
}

// deltaBase returns the state against which an actor's next state may be logged as a delta. It returns nil if
// the actor's row is damaged, so that the next turn replaces the row.
func (rc *recorder) deltaBase(a *activation) []byte {
	if protocol.PropertiesOf(a.ID.Kind).RewrittenByBackups {
		return nil
	}
	if len(rc.env.Repairs) > 0 && rc.env.Repairs[string(rows.ActorKey(a.pt.Space, a.ID))] != nil {
		return nil
	}
	return a.state
}

// removeEntriesOf deletes the index entries of an actor whose state is unknown. It reads all entries of the kind.
func (ix *indexes) removeEntriesOf(id actors.ActorID) {
	for _, x := range ix.all {
		if x.row.GetKind() != id.Kind {
			continue
		}
		prefix := rows.IndexEntryKey(id.Kind, index.Prefix(x.id))
		var keys [][]byte
		note := func(key, _ []byte) error {
			if bytes.HasPrefix(key, prefix) && index.Key(key) == id.Key {
				keys = append(keys, bytes.Clone(key))
			}
			return nil
		}
		if err := ix.pt.ScanIndex(prefix, rows.PrefixEnd(prefix), note); err != nil {
			panic(fmt.Errorf("partition %d: remove the index entries of %s: %w", ix.pt.Number, id, err))
		}
		for _, b := range ix.pipeline.all() { // an uncommitted step of a build may have read the state in time
			for _, change := range b.entry.GetIndexes() {
				_ = note(change.GetKey(), nil)
			}
		}
		for _, key := range keys {
			ix.change(ix.pipeline.open, apply.IndexDelete, key, nil)
		}
	}
}

// unrepaired returns a predicate for the damage of a partition that no replica is about to repair. Any
// goroutine may call the predicate.
func unrepaired(env *shared.Env, partition uint64) func(rows.Damage) bool {
	if len(ring.ReplicasOf(env.Table(), partition)) == 1 {
		return func(rows.Damage) bool { return true }
	}
	stalled := map[string]bool{}
	for from, r := range env.Repairs {
		stalled[from] = r.Stalled(env.Tick)
	}
	return func(d rows.Damage) bool { return stalled[string(d.From)] }
}

// unreadableReply refuses a request whose session is damaged. An earlier attempt may have run, so the reply is not final.
func (s *session) unreadableReply() *messages.Reply {
	return actors.ToReply(rows.ReadError(s.unreadable))
}
