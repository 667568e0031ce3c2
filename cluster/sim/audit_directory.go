package sim

import (
	"maps"
	"slices"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/internal/schema"
	"github.com/ringmaster/ringmaster/messages"
)

// checkDirectory lists the actors of each partition and compares them with what was
// committed before the question and after the answer, because periodic timers still fire.
func (f *finalChecks) checkDirectory() {
	if f.committed.Empty() {
		return
	}
	c := f.clients.add(f.director)
	c.patience = f.cfg.Deadline
	for p := range uint64(f.cfg.Partitions) {
		for _, b := range f.served() {
			f.checkKind(c, p+1, b.Kind())
		}
	}
}

func (f *finalChecks) checkKind(c *Client, partition uint64, kind string) {
	const guarantee = "actor lists match the committed state"
	before := f.committed.StateRows(partition, kind)
	got, answered := f.list(c, partition, kind)
	after := f.committed.StateRows(partition, kind)
	if !answered {
		return
	}
	for _, key := range slices.Sorted(maps.Keys(after)) {
		a, least, most := got[key], before[key], after[key]
		if least == nil {
			continue // it was created in the meantime
		}
		if a == nil && protocol.HidesMapWorker("", key) {
			continue
		}
		if a == nil || a.GetVersion() < least.GetVersion() || a.GetVersion() > most.GetVersion() {
			f.journal.Violate(guarantee, "partition %d lists %s/%s as %v; it has version %d", partition, kind, key, a, most.GetVersion())
		} else if a.GetVersion() == most.GetVersion() && a.GetStateBytes() != uint64(len(most.GetState())) {
			f.journal.Violate(guarantee, "partition %d lists %s/%s as %v; its state has %d bytes",
				partition, kind, key, a, len(most.GetState()))
		}
	}
	for _, key := range slices.Sorted(maps.Keys(got)) {
		if before[key] == nil && after[key] == nil {
			f.journal.Violate(guarantee, "partition %d lists %s/%s, which is not there", partition, kind, key)
		}
	}
	f.readOne(c, kind, after)
}

// list requests the actors of a kind, page by page.
func (f *finalChecks) list(c *Client, partition uint64, kind string) (found map[string]*messages.ListedActor, answered bool) {
	found = map[string]*messages.ListedActor{}
	q := &messages.ListActors{Kind: kind, Limit: uint32(1 + c.rng.IntN(40))}
	for range 10000 {
		page := &messages.ActorList{}
		if err := c.Ask(partition, &messages.Question{Question: &messages.Question_List{List: q}}, page); err != nil {
			f.journal.Violate("a healed cluster answers", "which %s has partition %d: %v", kind, partition, err)
			return found, false
		}
		for _, a := range page.GetActors() {
			found[a.GetKey()] = a
		}
		if !page.GetMore() {
			return found, true
		}
		q.After = page.GetNextAfter()
	}
	f.journal.Violate("lists are finite", "partition %d, %s", partition, kind)
	return found, false
}

// readOne reads the state of one of the actors.
func (f *finalChecks) readOne(c *Client, kind string, want map[string]*messages.ActorRow) {
	keys := slices.Sorted(maps.Keys(want))
	if len(keys) == 0 {
		return
	}
	id := actors.ActorID{Kind: kind, Key: keys[c.rng.IntN(len(keys))]}
	state := &messages.ActorState{}
	q := &messages.Question{Question: &messages.Question_Read{Read: &messages.ReadActor{Kind: kind, Key: id.Key}}}
	err := c.Ask(f.cfg.partitionOf(id), q, state)
	now := f.committed.StateRows(f.cfg.partitionOf(id), kind)[id.Key]
	switch version := state.GetVersion(); {
	case err != nil && now == nil:
		// it was deleted in the meantime
	case err != nil || (version < want[id.Key].GetVersion() && now != nil && now.GetVersion() >= want[id.Key].GetVersion()):
		f.journal.Violate("an actor's state can be read", "%s: got version %d, %v; want version %d",
			id, version, err, want[id.Key].GetVersion())
	case version == now.GetVersion() &&
		(string(state.GetState()) != string(now.GetState()) || len(state.GetTimers()) != f.committed.Timers(id)):
		f.journal.Violate("an actor's state can be read",
			"%s: version %d has %d timers, and %d in the log; its state differs from the log's in: %v", id, version,
			len(state.GetTimers()), f.committed.Timers(id),
			schema.DiffEncoded(f.cfg.behavior(kind).State(), now.GetState(), state.GetState()))
	}
}
