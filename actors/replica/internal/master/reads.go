package master

import (
	"bytes"
	"encoding/binary"
	"slices"

	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/actors/replica/internal/apply"
	"github.com/ringmaster/ringmaster/actors/replica/internal/query"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/messages"
)

// reads makes queries, questions and the errors of commands linearizable; see also answerError.
//
// A master can't simply answer from its memory, for two reasons. It may have been cut off and replaced without
// noticing, and its successor may have acknowledged newer commands: the reply would be stale. And its actors
// run ahead of the log, so the query may have seen a turn that never commits: the reply would be dirty.
//
// A lease would solve the first problem without messages: the slaves promise to elect no other master for some
// time. But a lease is only as safe as the clocks. A suspended process or virtual machine would wake up and
// answer under a lease that has ended. Passing each query through the log is safe, but costs an fsync on every
// replica. So the master uses raft's ReadIndex, which costs one round of heartbeats and no write. A reply
// leaves when
//
//  1. a majority has confirmed, after the query arrived, that this replica is the master, and
//  2. every batch that the query may have seen is committed.
//
// The first condition shows that no successor had committed anything when the query arrived, so the master's
// state included every acknowledged command. The second shows that the state was real. The handler does not
// wait for either: it runs during the check, and only its reply is held back. A question runs no handler and
// reads only committed state, so it runs last, once the confirmed index is applied.
//
// One check confirms all reads that arrived before it started. A read that arrives later must not join it,
// because the majority may have answered before that arrival. So a read moves through three lists:
//
//	arrived    waits for the next check
//	asked      waits for a check in flight, oldest first; len(asked) > 0 exactly while there is one
//	confirmed  waits for its handler, or for a commit
//
// A check is named by the term and by context, which grows with each check and each repetition. So the answer
// to an old check can't confirm a new one (etcd issue 20418). Nearby, one check is in flight at a time. With a distant
// majority, a read would then take up to two round trips, so several checks follow each other.
type reads struct {
	env      *shared.Env
	state    *apply.State
	log      Log
	reader   *query.Reader
	ledger   *ledger
	pipeline *pipeline
	// A read is in at most one of these lists. Live queries and read locks may start in confirmed.
	arrived, asked, confirmed []*read
	context                   uint64
	// checks are the checks in flight, oldest first.
	checks []readCheck
	// scans are the lists and lookups that only wait for their share of the loop.
	scans scanQueue
}

// readCheck is a check in flight.
type readCheck struct {
	context uint64
	// reads is the number of reads in asked that wait for it and for no earlier check.
	reads int
	// tick, time and sentAt are when it was sent; sentAt is by the steady clock.
	tick   uint64
	time   query.AgeTime
	sentAt int64
}

// checksPerTrip is how many checks start during the round trip to a distant majority.
const checksPerTrip = 16

// read is one query, or one question.
type read struct {
	executed  bool
	answered  bool
	confirmed bool
	held      heldReply
	// saw is the partition's newest batch that was not committed when the query ran.
	saw *batch
	// failed is the command whose error this is; nil for a query. Until it is answered,
	// repetitions of the request wait for the same answer.
	failed *turn
	// ask answers a question from the committed state; it is nil for a query. Unlike a query, a
	// question reads nothing until it is confirmed and the entry index is applied. index is what
	// was committed when raft was asked. For an ask that overtakes a slow turn, it starts the query; see queryCommitted.
	ask   func()
	index uint64
	// exact is the applied index at which a live query was evaluated; 0 for other reads.
	exact uint64
}

// arrive registers a read for the next check.
func (rs *reads) arrive() *read {
	rd := &read{}
	rs.arrived = append(rs.arrived, rd)
	rs.env.Wake()
	return rd
}

// arriveConfirmed registers a read that needs no majority.
func (rs *reads) arriveConfirmed() *read {
	rd := &read{confirmed: true}
	rs.confirmed = append(rs.confirmed, rd)
	return rd
}

// arriveQuestion queues a question: ask is called once it may be answered, or the request
// is answered when the mastership ends.
func (rs *reads) arriveQuestion(req *call.Request, ask func()) *read {
	rd := rs.arrive()
	rd.executed, rd.held.req, rd.ask = true, req, ask
	return rd
}

// holdReply keeps the reply of a query that ran until it is safe to send.
func (rs *reads) holdReply(rd *read, g heldReply) {
	rs.holdUntil(rs.pipeline.newest[rs.ledger.partOf(g.req).Offset], rd, g)
}

// holdUntil is holdReply for a query that has seen no later batch than saw, which may be nil.
func (rs *reads) holdUntil(saw *batch, rd *read, g heldReply) {
	rd.executed, rd.held, rd.saw = true, g, saw
	if rd.saw != nil {
		// A caller now waits for this batch, even if only slow handlers have filled it.
		rd.saw.urgent = true
	}
	rs.plantedEarlyRead(rd)
	rs.tryAnswer(rd)
}

// startCheck starts a check if reads wait, and the last check is answered or far enough ahead.
func (rs *reads) startCheck() {
	if len(rs.arrived) == 0 {
		return
	}
	if n, trip := len(rs.checks), int64(rs.env.Distance.Majority); n > 0 {
		if trip == 0 || n > checksPerTrip || rs.env.Cfg.Steady()-rs.checks[n-1].sentAt < trip/checksPerTrip {
			return
		}
		rs.env.Reached("a majority was asked before it had answered")
	}
	count := len(rs.arrived)
	rs.asked = append(rs.asked, rs.arrived...)
	rs.arrived = nil
	rs.sendCheck(count)
}

// sendCheck sends a check for the last reads in asked.
func (rs *reads) sendCheck(reads int) {
	rs.context++
	rs.checks = append(rs.checks, readCheck{rs.context, reads, rs.env.Tick, rs.reader.CheckTime(), rs.env.Cfg.Steady()})
	if !rs.env.Fails("replica.loseQuestion") {
		rs.log.ReadIndex(rs.checkName(rs.context))
	}
}

func (rs *reads) checkName(context uint64) []byte {
	b := binary.BigEndian.AppendUint64(nil, rs.ledger.term)
	return binary.BigEndian.AppendUint64(b, context)
}

// confirm takes raft's answer to a check: the commit index at the time of the request. It also confirms
// the reads of earlier checks, which arrived before this one started.
func (rs *reads) confirm(context []byte, index uint64) {
	at := slices.IndexFunc(rs.checks, func(c readCheck) bool { return bytes.Equal(context, rs.checkName(c.context)) })
	if at < 0 {
		return // the answer is late: ticked has replaced its check, or a later answer has covered it
	}
	rs.reader.Learned(rs.checks[at].time, index)
	count := 0
	for _, c := range rs.checks[:at+1] {
		count += c.reads
	}
	rs.checks = slices.Delete(rs.checks, 0, at+1)
	for _, rd := range rs.asked[:count] {
		rd.confirmed, rd.index = true, index
		rs.tryAnswer(rd)
		if !rd.answered && rd.saw != nil {
			rs.env.Reached("a query was confirmed before what it saw was committed")
		}
		if !rd.answered {
			rs.confirmed = append(rs.confirmed, rd)
		}
	}
	rs.asked = slices.Delete(rs.asked, 0, count)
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
	// Index 0 means that the batch is not even proposed.
	if b := rd.saw; b != nil && (b.index == 0 || b.index > rs.state.Applied) {
		return
	}
	if rd.ask != nil {
		if rd.index <= rs.state.Applied {
			rd.answered = true
			rs.answerQuestion(rd)
		}
		return
	}
	rd.answered = true
	// A slave with a faster disk may have applied more, and shown that index to the caller.
	rd.held.reply.Index = max(rs.state.Applied, rd.index)
	if rd.exact > 0 {
		rd.held.reply.Index = rd.exact
		if rd.saw != nil {
			rd.held.reply.Index = max(rd.exact, rd.saw.index)
		}
	}
	if rd.failed != nil {
		rs.ledger.abandon(rd.failed, rd.held.reply)
		return
	}
	rs.ledger.partOf(rd.held.req).queries++
	rs.ledger.answer(rd.held.req, rd.held.reply)
}

// answerQuestion answers a question whose index is applied. Any later state is a valid answer too.
func (rs *reads) answerQuestion(rd *read) {
	if !query.IsScan(rd.held.req.Call.GetQuestion()) {
		rd.ask()
		return
	}
	rs.scans.push(rd)
	rs.runScans()
}

// runScans answers the lists and lookups that this pass has room for.
func (rs *reads) runScans() {
	for len(rs.scans.line) > 0 && rs.env.MayScan() {
		rs.scans.pop().ask()
	}
}

// answerError answers a turn with a final error: nothing was changed, and nothing will be. Only the current
// master can promise that. A master that was cut off does not know that it has a successor, where the same
// request may have taken effect. So the answer waits like a query's: for a majority, and for everything that
// the turn saw.
func (rs *reads) answerError(t *turn, reply *messages.Reply) {
	if t.req.Call.GetCause() != nil {
		rs.ledger.abandon(t, reply) // it is retried until a committed entry ends it
		return
	}
	rd := t.read
	if rd == nil {
		// The command stays in its session until the answer, so a repetition can't run while the error is on its way.
		rd = rs.arrive()
		rd.failed = t
	}
	rs.holdReply(rd, heldReply{t.req, reply})
}

// ticked repeats a check whose answer is late: messages get lost.
func (rs *reads) ticked() {
	rs.advance() // without commits nothing else removes answered reads
	if len(rs.checks) > 0 && rs.env.Tick-rs.checks[0].tick > shared.ReadIndexTicks+rs.env.TripTicks(1) {
		rs.env.Reached("a majority was asked again")
		rs.checks = rs.checks[:0]
		rs.sendCheck(len(rs.asked))
	}
}

// reset redirects the reads that have run. The other reads are still queued at their actors, which redirect them.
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
				rs.ledger.answer(rd.held.req, reply)
			}
		}
	}
	for len(rs.scans.line) > 0 {
		rs.ledger.answer(rs.scans.pop().held.req, rs.ledger.notMaster())
	}
	rs.arrived, rs.asked = nil, nil
	rs.confirmed, rs.checks = nil, nil
}
