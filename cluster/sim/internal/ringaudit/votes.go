package ringaudit

import (
	"encoding/binary"
	"errors"
)

// Raft messages commit a replica to something: its vote in a term, or being the master of a
// term. This file reads them when they leave a node and checks that a replica votes once in
// a term, a term has one master, and a removed replica sends nothing.

// The types of Raft messages that carry votes or mastership.
const (
	raftApp       = 3
	raftVote      = 5
	raftVoteResp  = 6
	raftHeartbeat = 8
)

// passedOn are the types that a slave may forward for others: proposals, transfers and read
// index requests.
var passedOn = map[byte]bool{2: true, 13: true, 15: true}

// The flags of a message in a frame.
const (
	frameReject  = 1 << 0
	frameContext = 1 << 1
	frameEntries = 1 << 2
)

// raftMessage has the checked fields of a Raft message.
type raftMessage struct {
	partition, from, to, term uint64
	kind                      byte
	reject                    bool
}

// readFrames calls visit for each message of a batch.
func readFrames(b []byte, visit func(raftMessage)) error {
	r := frameReader{b: b}
	for len(r.b) > 0 && !r.bad {
		m := raftMessage{partition: r.number(), kind: r.octet()}
		flags := r.octet()
		m.from = r.number()
		m.to = r.number()
		m.term = r.number()
		for range 3 { // the term of the log, its index, the commit
			r.number()
		}
		m.reject = flags&frameReject != 0
		if m.reject {
			r.number()
		}
		if flags&frameContext != 0 {
			r.bytes()
		}
		if flags&frameEntries != 0 {
			for range r.number() {
				if r.bad {
					break
				}
				r.number()
				r.octet()
				r.bytes()
			}
		}
		if !r.bad {
			visit(m)
		}
	}
	if r.bad {
		return errors.New("a batch of raft's messages cannot be read")
	}
	return nil
}

type frameReader struct {
	b   []byte
	bad bool
}

func (r *frameReader) number() uint64 {
	v, n := binary.Uvarint(r.b)
	if n <= 0 {
		r.bad, r.b = true, nil
		return 0
	}
	r.b = r.b[n:]
	return v
}

func (r *frameReader) octet() byte {
	if len(r.b) == 0 {
		r.bad = true
		return 0
	}
	c := r.b[0]
	r.b = r.b[1:]
	return c
}

func (r *frameReader) bytes() {
	n := r.number()
	if n > uint64(len(r.b)) {
		r.bad, r.b = true, nil
		return
	}
	r.b = r.b[n:]
}

// SentBatch checks a batch of Raft messages that a node sends.
func (r *Audit) SentBatch(h Machine, frames []byte) {
	if err := readFrames(frames, func(m raftMessage) { r.sentMessage(h, m) }); err != nil {
		r.cfg.Journal.Violate("message between nodes", "node %d: %v", h.Index, err)
	}
}

// sentMessage checks one Raft message that a node sends.
func (r *Audit) sentMessage(h Machine, m raftMessage) {
	if passedOn[m.kind] {
		return
	}
	if r.removed[[2]uint64{m.partition, m.from}] {
		r.cfg.Journal.Violate("a removed replica sends nothing", "node %d: replica %d of group %d sends to %d in term %d",
			h.Index, m.from, m.partition, m.to, m.term)
	}
	if home, known := r.homes[m.from]; known && !home.has(m.partition, h.ID) {
		r.cfg.Journal.Violate("a replica sends only its own messages",
			"node %d (%s) sends as replica %d of group %d, which belongs to group %d on %s",
			h.Index, h.ID, m.from, m.partition, home.partition, home.node)
	}
	switch {
	case m.kind == raftVote:
		// A candidate has voted for itself and stored that vote.
		r.voted(m, m.from)
	case m.kind == raftVoteResp && !m.reject:
		r.voted(m, m.to)
	case m.kind == raftApp, m.kind == raftHeartbeat:
		r.checkOnce("one master in a term", r.leaders, ballot{m.partition, m.term, 0}, m.from)
	}
}

func (r *Audit) voted(m raftMessage, candidate uint64) {
	r.checkOnce("a replica has one vote in a term", r.votes, ballot{m.partition, m.term, m.from}, candidate)
}

func (r *Audit) checkOnce(what string, given map[ballot]uint64, b ballot, to uint64) {
	before, known := given[b]
	if known && before != to {
		r.cfg.Journal.Violate(what, "group %d, term %d, replica %d: to replica %d, and before to %d",
			b.partition, b.term, b.voter, to, before)
	}
	given[b] = to
}

// Votes counts the votes that replicas have given.
func (r *Audit) Votes() int { return len(r.votes) }
