package master

import (
	"bytes"
	"encoding/binary"

	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/actors/replica/internal/apply"
	"github.com/ringmaster/ringmaster/actors/replica/internal/query"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/messages"
)

// reads makes queries and the errors of commands linearizable; see answerError. A query may be
// answered when
//
//  1. a majority confirmed, after the query arrived, that this replica is the master
//     (raft's ReadIndex; one check serves all queries that arrived before it), and
//  2. everything that the query saw is committed.
//
// At most one check is in flight; queries that arrive meanwhile wait for the next. A
// check's context is never reused: an answer to an old check must not confirm a new one
// (etcd issue 20418).
type reads struct {
	env      *shared.Env
	state    *apply.State
	log      Log
	reader   *query.Reader
	ledger   *ledger
	pipeline *pipeline
	// arrived wait for the next check, asked for the result of the current one; confirmed
	// ones wait for what they saw.
	arrived, asked, confirmed []*read
	context                   uint64
	// askedAt is the tick of the current check, askedTime its time.
	askedAt   uint64
	askedTime int64
}

// read is one query, or one question.
type read struct {
	executed  bool
	answered  bool
	confirmed bool
	gated     gatedReply
	// saw is the partition's newest batch that was not committed when the query ran.
	saw *batch
	// failed is the command whose error this is; nil for a query. Until it is answered,
	// repetitions of the request wait for the same answer.
	failed *turn
	// ask answers a question from the committed state; it is nil for a query. Unlike a query, a
	// question reads nothing until it is confirmed and the entry index is applied. index is what
	// was committed when raft was asked.
	ask   func()
	index uint64
	// exact is set for the value of a live query: what was applied when it ran.
	exact uint64
}

// arrive registers a read for the next check.
func (rs *reads) arrive() *read {
	rd := &read{}
	rs.arrived = append(rs.arrived, rd)
	rs.env.Wake()
	return rd
}

// arriveQuestion queues a question: ask is called once it may be answered, or the request
// is answered when the mastership ends.
func (rs *reads) arriveQuestion(req *call.Request, ask func()) {
	rd := rs.arrive()
	rd.executed, rd.gated.req, rd.ask = true, req, ask
}

// holdReply keeps the reply of a query that ran until it is safe to send.
func (rs *reads) holdReply(rd *read, g gatedReply) {
	rd.executed, rd.gated, rd.saw = true, g, rs.pipeline.newest[rs.ledger.partOf(g.req).Offset]
	if rd.saw != nil {
		rd.saw.urgent = true
	}
	if rs.env.Planted("stale-read") {
		rd.confirmed, rd.saw = true, nil
	}
	if rs.env.Planted("dirty-read") {
		rd.saw = nil
	}
	rs.tryAnswer(rd)
}

// startCheck starts a check if something waits and none is in flight.
func (rs *reads) startCheck() {
	if len(rs.arrived) == 0 || len(rs.asked) > 0 {
		return
	}
	rs.asked, rs.arrived = rs.arrived, nil
	rs.sendCheck()
}

func (rs *reads) sendCheck() {
	rs.context++
	rs.askedAt, rs.askedTime = rs.env.Tick, rs.reader.CheckTime()
	if !rs.env.Fails("replica.loseQuestion") {
		rs.log.ReadIndex(rs.checkName())
	}
}

func (rs *reads) checkName() []byte {
	b := binary.BigEndian.AppendUint64(nil, rs.ledger.term)
	return binary.BigEndian.AppendUint64(b, rs.context)
}

// confirm takes raft's answer to a check: what was committed when it was asked.
func (rs *reads) confirm(context []byte, index uint64) {
	if !bytes.Equal(context, rs.checkName()) {
		return
	}
	rs.reader.Learned(rs.askedTime, index)
	for _, rd := range rs.asked {
		rd.confirmed, rd.index = true, index
		rs.tryAnswer(rd)
		if !rd.answered && rd.saw != nil {
			rs.env.Reached("a query was confirmed before what it saw was committed")
		}
		if !rd.answered {
			rs.confirmed = append(rs.confirmed, rd)
		}
	}
	rs.asked = nil
	rs.env.At("replica.readConfirmed")
}

// advance answers the queries whose wait for a commit is over.
func (rs *reads) advance() {
	kept := rs.confirmed[:0]
	for _, rd := range rs.confirmed {
		rs.tryAnswer(rd)
		if !rd.answered {
			kept = append(kept, rd)
		}
	}
	clear(rs.confirmed[len(kept):])
	rs.confirmed = kept
}

func (rs *reads) tryAnswer(rd *read) {
	if rd.answered || !rd.executed || !rd.confirmed {
		return
	}
	if rd.ask != nil {
		if rd.index <= rs.state.Applied {
			rd.answered = true
			rd.ask()
		}
		return
	}
	if b := rd.saw; b != nil && (b.index == 0 || b.index > rs.state.Applied) {
		return
	}
	rd.answered = true
	// A slave with a faster disk may have applied more, and shown that index to the caller.
	rd.gated.reply.Index = max(rs.state.Applied, rd.index)
	if rd.exact > 0 {
		if rd.gated.reply.Index = rd.exact; rd.saw != nil {
			rd.gated.reply.Index = max(rd.exact, rd.saw.index)
		}
	}
	if rd.failed != nil {
		rs.ledger.abandon(rd.failed, rd.gated.reply)
		return
	}
	rs.ledger.partOf(rd.gated.req).queries++
	rs.ledger.answer(rd.gated.req, rd.gated.reply)
}

// answerError answers a turn with a final error: nothing was changed, and nothing will be.
// Only the master can say that. A master that was cut off does not know that it has a
// successor, where the same request may have taken effect. So the answer waits like a
// query's: for a majority, and for everything that the turn saw.
func (rs *reads) answerError(t *turn, reply *messages.Reply) {
	if t.req.Call.GetCause() != nil {
		rs.ledger.abandon(t, reply) // it is retried until a committed entry ends it
		return
	}
	rd := t.read
	if rd == nil {
		rd = rs.arrive()
		rd.failed = t
	}
	rs.holdReply(rd, gatedReply{t.req, reply})
}

// ticked repeats a check whose answer is late: messages get lost.
func (rs *reads) ticked() {
	rs.advance() // without commits nothing else removes answered reads
	if len(rs.asked) > 0 && rs.env.Tick-rs.askedAt > shared.ReadIndexTicks {
		rs.env.Reached("a majority was asked again")
		rs.sendCheck()
	}
}

// reset answers the queries that ran. The others are still queued at their actors and
// answered there.
func (rs *reads) reset() {
	for _, list := range [][]*read{rs.arrived, rs.asked, rs.confirmed} {
		for _, rd := range list {
			if !rd.executed || rd.answered {
				continue
			}
			rd.answered = true
			reply := rs.ledger.notMaster()
			if rd.failed != nil {
				rs.ledger.abandon(rd.failed, reply)
			} else {
				rs.ledger.answer(rd.gated.req, reply)
			}
		}
	}
	rs.arrived, rs.asked, rs.confirmed = nil, nil, nil
}
