package consensus

import (
	"cmp"
	"slices"
)

// groupState is everything that decides the next step of a group.
type groupState struct {
	self                         uint64
	incoming, outgoing, learners []uint64
	// want are the replicas the table wants, the preferred master first.
	want []uint64
	// node maps each replica to its node.
	node map[uint64]string
	// live are the replicas that answered recently and can be reached; caught are the live replicas that have
	// almost the whole log.
	live, caught map[uint64]bool
	// reached reports whether a node can be reached.
	reached func(node string) bool
}

// stepKind is what a step does.
type stepKind int

const (
	// stepNone: the group is where the table wants it.
	stepNone stepKind = iota
	// stepWait: something has to happen first that this master cannot do.
	stepWait
	// stepLearner adds a learner, which gets the log and has no vote.
	stepLearner
	// stepRemove removes a learner, or a voter that blocks its own successor on the same
	// node.
	stepRemove
	// stepJoin gives votes to learners and takes votes from others, all at once: from then
	// on both the old and the new voters must agree, each with a majority.
	stepJoin
	// stepTransfer transfers the mastership to a replica that stays.
	stepTransfer
	// stepLeave ends the joint configuration: only the new voters count.
	stepLeave
)

// step is one step of a group toward where the table wants it.
type step struct {
	kind stepKind
	// id is the replica to add or remove.
	id uint64
	// add and remove are the voters that change with stepJoin; candidates are the voters that may take over
	// with stepTransfer, the best first.
	add, remove, candidates []uint64
}

// next decides the next step. After each step the group still works as long as a majority of its voters does,
// so the sequence may stop anywhere and the table may change: any master continues from the current
// configuration.
func (s *groupState) next() step {
	if len(s.outgoing) > 0 {
		return s.nextInJoint()
	}
	// Unwanted learners go first: that changes no majority, and promotions would wait for them and give them votes.
	for _, id := range s.learners {
		if !slices.Contains(s.want, id) {
			return step{kind: stepRemove, id: id}
		}
	}
	if st, missing := s.nextMissing(); missing {
		return st
	}
	st := s.promotions()
	if st.kind == stepWait {
		return st
	}
	for _, id := range s.incoming {
		if !slices.Contains(s.want, id) {
			st.remove = append(st.remove, id)
		}
	}
	if len(st.add)+len(st.remove) == 0 {
		return step{kind: stepNone}
	}
	if !majorityOf(s.want, func(id uint64) bool { return s.live[id] }) {
		return step{kind: stepWait} // most of the remaining replicas are away
	}
	st.kind = stepJoin
	return st
}

// promotions returns the learners that get a vote, once all of them have caught up.
func (s *groupState) promotions() (st step) {
	for _, id := range s.learners {
		if !s.caught[id] {
			return step{kind: stepWait} // a replica is being created
		}
		st.add = append(st.add, id)
	}
	return st
}

// nextInJoint leaves the joint configuration. A joint configuration cannot be canceled. If the table has
// changed, only the later steps follow the new table.
func (s *groupState) nextInJoint() step {
	// A master that left the joint configuration without a vote would leave its group without a master, so it transfers first.
	if slices.Contains(s.incoming, s.self) {
		return step{kind: stepLeave}
	}
	if candidates := s.candidates(); len(candidates) > 0 {
		return step{kind: stepTransfer, candidates: candidates}
	}
	return step{kind: stepWait} // no remaining replica can take over the mastership
}

// candidates are the voters that stay and could be the master.
func (s *groupState) candidates() []uint64 {
	able := func(id uint64) bool { return id != s.self && s.caught[id] }
	var ids []uint64
	for _, id := range s.want {
		if slices.Contains(s.incoming, id) && able(id) {
			ids = append(ids, id)
		}
	}
	// A voter that a newer table no longer wants is the last resort. Only an incoming voter can end the joint configuration.
	for _, id := range s.incoming {
		if !slices.Contains(ids, id) && able(id) {
			ids = append(ids, id)
		}
	}
	return ids
}

// nextMissing adds the replicas that the table wants and no configuration has; missing is false if there are
// none. Replicas that have to wait for a predecessor's removal come last, because the other new replicas may
// have to take over from that predecessor.
func (s *groupState) nextMissing() (st step, missing bool) {
	st = step{kind: stepWait} // the node of a new replica is away
	before := uint64(0)
	for _, id := range s.want {
		if slices.Contains(s.incoming, id) || slices.Contains(s.learners, id) {
			continue
		}
		missing = true
		if other := s.predecessor(id); other != 0 {
			before = cmp.Or(before, other)
			continue
		}
		if s.reached(s.node[id]) {
			return step{kind: stepLearner, id: id}, true
		}
	}
	if before != 0 {
		return s.removePredecessor(before), true
	}
	return st, missing
}

// predecessor is the voter that must leave the node where a replica is to be added: a node
// has one replica of a group at a time. It returns 0 if there is none.
func (s *groupState) predecessor(id uint64) uint64 {
	for _, other := range s.incoming {
		if s.node[other] == s.node[id] && !slices.Contains(s.want, other) {
			return other
		}
	}
	return 0
}

// removePredecessor removes a voter before its successor exists. Until the successor has caught up, the group
// has one voter less. So all other voters must be available, and learners get their votes first: in place of
// voters that are away and no longer wanted.
func (s *groupState) removePredecessor(id uint64) step {
	if len(s.learners) > 0 {
		st := s.promotions()
		if st.kind == stepWait {
			return st
		}
		st.kind = stepJoin
		for _, other := range s.incoming {
			if !s.live[other] && !slices.Contains(s.want, other) {
				st.remove = append(st.remove, other)
			}
		}
		return st
	}
	for _, other := range s.incoming {
		if other != id && !s.live[other] {
			return step{kind: stepWait} // a replica cannot be replaced on its own node while another one is away
		}
	}
	switch {
	case len(s.incoming) == 1:
		return step{kind: stepWait} // a single replica cannot be replaced on its own node
	case id != s.self:
		return step{kind: stepRemove, id: id}
	}
	if candidates := s.candidates(); len(candidates) > 0 {
		return step{kind: stepTransfer, candidates: candidates}
	}
	return step{kind: stepWait} // no other replica can take over the mastership
}
