package consensus

import (
	"fmt"
	"slices"
	"strings"

	pb "go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/messages"
)

// applyConfChange applies the next configuration. All replicas apply the same one at the
// same index; an entry that cannot be read means a broken log.
func (mb *Member) applyConfChange(e *pb.Entry) {
	cc, err := decodeConfChange(e)
	shared.Invariant(err == nil, "configuration change at %d: %v", e.GetIndex(), err)
	context := &messages.ChangeContext{}
	if err := proto.Unmarshal(cc.AsV2().GetContext(), context); err != nil {
		shared.Invariant(false, "decode the context of the configuration change at %d: %v", e.GetIndex(), err)
	}
	mb.roster.keepFormer(e.GetIndex())
	mb.roster.peers.learnAll(context.GetAdded())
	mb.roster.conf.state = mb.raft.ApplyConfChange(cc)
	mb.roster.conf.changedAt = e.GetIndex()
	mb.roster.conf.epoch = max(mb.roster.conf.epoch, context.GetEpoch())
	mb.state.WriteSoon()
	mb.forgetFormerMembers()
	mb.env.ObserveEach(0, mb.state.Count(), shared.EventConfiguration, e.GetIndex(), describe(mb.roster.conf.state))
	mb.env.At("replica.configurationApplied")
}

// forgetFormerMembers forgets the replicas that are no longer in the configuration.
func (mb *Member) forgetFormerMembers() {
	ids := members(mb.roster.conf.state)
	for _, id := range sortedKeys(mb.sender.outgoing) {
		if !slices.Contains(ids, id) {
			mb.sender.dropOutgoing(id)
		}
	}
	for _, id := range sortedKeys(mb.roster.peers.node) {
		// A replica that the table wants is about to be added, which needs its node.
		if !slices.Contains(ids, id) && !mb.roster.placement.wanted(id) && id != mb.env.ID {
			delete(mb.roster.peers.node, id)
			delete(mb.sender.trailing, id)
			delete(mb.roster.peers.sentEmpty, id)
			delete(mb.roster.peers.sentEntries, id)
			delete(mb.roster.peers.repliedAt, id)
		}
	}
	if l := mb.raft.leading; l != nil {
		// The witness and the learners' records were about the previous configuration.
		l.progress = moveProgress{}
	}
}

// persistCommittedChange writes the commit index once it passes a change of the configuration. Normally the
// commit index is not written, because raft learns it again after a restart. But a configuration takes effect
// when its replicas apply it, and only the commit index shows when. A replica that lost the commit index would
// restart in the earlier configuration, and other such replicas could elect it while a majority of the new
// configuration serves. Entries after the change arrive with a newer commit index, in the same write or a
// later one: a replica that has them also knows the change.
func (mb *Member) persistCommittedChange(ops []rows.Op, commit uint64) []rows.Op {
	passed := 0
	for passed < len(mb.roster.conf.changes) && mb.roster.conf.changes[passed] <= commit {
		passed++
	}
	if passed == 0 || mb.env.Planted("change-forgotten") {
		return ops
	}
	mb.roster.conf.changes = slices.Delete(mb.roster.conf.changes, 0, passed)
	return append(ops, mb.raft.log.HardState(commit))
}

// trimForLearner removes the entries that a message's receiver must not have yet. It returns false if no entry
// is left; the message then counts as lost.
//
// A learner that is about to get a vote must not have entries after that change before it can know that the
// change is committed. Such a learner would have the longest log and reject all other candidates, but consider
// itself a learner and not stand for election. If one more voter fails, the group could elect no master. The
// removed entries follow a moment later, with the commit index that covers the change.
func (mb *Member) trimForLearner(m *pb.Message) bool {
	if !slices.Contains(mb.roster.conf.state.GetLearners(), m.GetTo()) || len(m.GetEntries()) == 0 ||
		mb.env.Planted("learner-ahead") {
		return true
	}
	change := uint64(0) // the first one that the message does not report as committed
	note := func(index uint64) {
		if index > m.GetCommit() && (change == 0 || index < change) {
			change = index
		}
	}
	for _, index := range mb.roster.conf.changes {
		note(index)
	}
	if mb.raft.leading != nil {
		note(mb.raft.leading.changeAt)
	}
	for _, e := range m.GetEntries() {
		if t := e.GetType(); t == pb.EntryConfChange || t == pb.EntryConfChangeV2 {
			note(e.GetIndex())
		}
	}
	if change == 0 {
		return true
	}
	behind := slices.IndexFunc(m.GetEntries(), func(e *pb.Entry) bool { return e.GetIndex() > change })
	if behind >= 0 {
		m.Entries = m.GetEntries()[:behind]
	}
	return behind != 0
}

func decodeConfChange(e *pb.Entry) (pb.ConfChangeI, error) {
	if e.GetType() == pb.EntryConfChange {
		cc := &pb.ConfChange{}
		return cc, proto.Unmarshal(e.GetData(), cc)
	}
	cc := &pb.ConfChangeV2{}
	return cc, proto.Unmarshal(e.GetData(), cc)
}

// describe formats a configuration for events and logs.
func describe(cs *pb.ConfState) string {
	var b strings.Builder
	for _, part := range []struct {
		name string
		ids  []uint64
	}{{"voters", cs.GetVoters()}, {" outgoing", cs.GetVotersOutgoing()}, {" learners", cs.GetLearners()}} {
		if len(part.ids) == 0 {
			continue
		}
		b.WriteString(part.name)
		for _, id := range slices.Sorted(slices.Values(part.ids)) {
			fmt.Fprintf(&b, " %d", id)
		}
	}
	return b.String()
}
