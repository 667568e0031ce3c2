package replica

import (
	"cmp"
	"fmt"
	"maps"

	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/actors/replica/internal/apply"
	"github.com/ringmaster/ringmaster/actors/replica/internal/mode"
	"github.com/ringmaster/ringmaster/actors/replica/internal/query"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/actors/replica/turns"
	"github.com/ringmaster/ringmaster/messages"
)

// master is the state of a replica while it is the master, for one term. It is speculation
// until the entry it belongs to is committed. When the term ends, all of it is dropped;
// nothing needs undoing, because nothing of it was written.
type master struct {
	r    *Replica
	term uint64
	mode *mode.Mode
	// resumeAt is the entry that ends mode.Resetting.
	resumeAt uint64
	// drainUntil is the tick that ends mode.Draining.
	drainUntil uint64
	// generation separates turns run before a reset from those run after it.
	generation uint64
	// transferTries counts the slaves that were asked to take over for their program.
	transferTries int
	// wanted are the kinds that were called and that this node does not serve.
	wanted map[string]bool
	// newer tracks the actors that newer behavior versions wrote.
	newer newerActors
	// servedAt is the steady clock's time of the newest tick at which it served.
	servedAt int64
	// pause has the details of mode.Paused.
	pause *backupPause

	// rows are the states, and sessions the sessions, that are newer than the store's rows.
	rows     liveRows
	sessions map[sessionID]*session
	// unwritten are the writes of turns to buckets that are not in the store yet.
	unwritten  map[actors.ActorID]*rows.Overlay
	active     turns.Pool[*activation]
	stateReads stateReads
	failures   turns.Failures

	// open collects the effects of turns for the next entry. queue has closed batches that
	// wait for a free round, inFlight the proposed ones, oldest first.
	open     *batch
	queue    []*batch
	inFlight []*batch

	reads reads
	// outcomes are the questions for outcomes that are not known yet.
	outcomes []*call.Request
	outbox   outbox
	timers   timers
	tasks    tasks
	retries  retries
	failing  failingWork
	clock    clock
	moves    groupMoves

	// requests counts the unanswered requests.
	requests int
	// parts are by offset, including partitions that were split off in this term.
	parts     []masterPart
	following following
}

// masterPart is what a master keeps for each partition.
type masterPart struct {
	*apply.Partition
	indexes indexes
	// newest is the newest uncommitted batch with a turn of the partition; nil: there is none.
	newest *batch
	// lastTask is the newest ID of a task, speculation included.
	lastTask uint64
	// called counts the unanswered requests of clients, caused those of actors, timers and tasks.
	called, caused int
	// active counts the activations; turns and queries are counted since the mastership began.
	active, turns, queries uint64
}

func (m *master) partOf(req *call.Request) *masterPart {
	return &m.parts[m.r.env.PartitionOf(req)-m.r.env.Group.First()]
}

// batch is the effects of many turns that become one entry.
type batch struct {
	// number counts the batches that a master opened for turns, from 1.
	number  uint64
	index   uint64 // 0 until proposed
	began   int64  // when it was proposed
	bytes   int
	entry   *messages.Entry // nil once it is committed
	answers []*apply.Answer
	replies []gated
	// more: it has sends, timers, tasks or events.
	more bool
	// urgent: a query or the turn of a fast handler waits for it.
	urgent bool
	// collected counts its turns in the node's next round; released: that round has started.
	collected int
	released  bool
}

// gated is a reply that waits for a commit.
type gated struct {
	req   *call.Request
	reply *messages.Reply
}

func newMaster(r *Replica) *master {
	m := &master{
		r: r, term: r.env.Term, mode: mode.New(r.majority),
		failures: turns.Failures{Tick: r.env.Cfg.Limits.Tick, QuarantineAfter: r.env.Cfg.Limits.PoisonAfter},
		sessions: map[sessionID]*session{},
		open:     &batch{number: 1, entry: &messages.Entry{Term: r.env.Term}},
	}
	m.reads.m, m.clock.m, m.moves.m = m, m, m
	m.mode.Set(mode.Leaving, r.transfers.leaving)
	m.servedAt = r.env.Cfg.Steady()
	for _, pt := range r.rows.Partitions() {
		m.parts = append(m.parts, masterPart{Partition: pt})
	}
	m.forget()
	if r.env.Planted("early-exec") {
		m.becomeReady()
	}
	return m
}

// forget drops everything known about the group besides its actors' states.
func (m *master) forget() {
	m.unwritten = map[actors.ActorID]*rows.Overlay{}
	m.outbox, m.timers, m.tasks, m.retries = newOutbox(m), newTimers(m), newTasks(m), retries{}
	m.failing = failingWork{m: m}
	for i := range m.parts {
		part := &m.parts[i]
		part.indexes, part.active, part.newest = indexes{m: m, pt: part.Partition}, 0, nil
	}
}

// becomeReady lets turns run. What is committed but not in the rows is taken from the
// entries.
func (m *master) becomeReady() {
	r := m.r
	// While rows are being written, the store may already show some of the waiting entries,
	// and they would count twice: see written.
	m.mode.Set(mode.Loading, true)
	if m.mode.Set(mode.Flushing, r.rows.Writing()); m.mode.Is(mode.Flushing) {
		r.env.Reached("a new master waited for a write of rows")
		return
	}
	if m.newer = findNewer(m); len(m.newer.kinds) > 0 && r.env.Planted("rollback-stops-group") {
		return
	}
	r.env.At("replica.becomeMaster")
	m.mode.Set(mode.Loading, false)
	if m.mode.Set(mode.Restoring, r.rows.WaitsForRestore() != ""); m.mode.Is(mode.Restoring) {
		m.shutTime()
		r.announce()
		return
	}
	if err := m.recallAll(); err != nil {
		panic(fmt.Errorf("group %d: load pending work: %w", r.env.Group, err))
	}
	m.clock.start()
	m.noteInherited()
	m.tasks.start()
	m.announceSubscriptions()
	r.env.ObserveEach(0, r.rows.Count(), EventMaster, r.rows.Applied, "")
	r.announce()
}

// recallAll loads pending sends, timers and tasks from the rows, and from the committed
// entries that are not in the rows yet.
func (m *master) recallAll() error {
	r := m.r
	m.clock.load()
	for _, pt := range r.rows.Partitions() {
		if err := cmp.Or(m.outbox.load(pt), m.timers.load(pt), m.tasks.load(pt), m.parts[pt.Offset].indexes.load()); err != nil {
			return err
		}
	}
	waiting := r.rows.WaitingFrom(0)
	for i := range waiting {
		e := waiting[i].Effects()
		if e == nil {
			continue
		}
		m.clock.pass(e)
		for _, t := range e.GetTurns() {
			if err := m.recall(t, m.clock.sessionTime(), waiting[i].Index); err != nil {
				return err
			}
		}
		m.outbox.recall(e)
	}
	return nil
}

func (m *master) recall(t *messages.Turn, time int64, index uint64) error {
	if !m.r.rows.Serves(t.GetOffset()) {
		return nil
	}
	pt := m.parts[t.GetOffset()].Partition
	id := actors.ActorID{Kind: t.GetKind(), Key: t.GetKey()}
	if change := t.GetState(); change != nil {
		live := &liveRow{state: change.GetWhole(), version: t.GetVersion(), behaviorVersion: t.GetBehaviorVersion(), index: index, offset: pt.Offset}
		if d := change.GetDelta(); d != nil {
			before, err := m.actorRow(pt, id)
			if err != nil {
				return err
			}
			live.state = apply.Patch(id, before, d, t.GetVersion())
		}
		m.rows.put(id, live)
		if change.GetDeleted() {
			m.unwrittenBuckets(id).Clear(&index)
		}
	}
	if t.GetRequest() != nil {
		m.session(pt, t.GetRequest().GetClient()).Add(t, time, index, m.r.env.Cfg.Limits.StoredReplyBytes)
	}
	if len(t.GetBuckets()) > 0 {
		m.unwrittenBuckets(id).Add(t.GetBuckets(), &index)
	}
	m.tasks.recall(t)
	return m.timers.recall(pt, t, index)
}

// dropMaster ends a master's term and redirects all waiting callers.
func (r *Replica) dropMaster() {
	m := r.master
	if m == nil {
		return
	}
	r.master = nil
	m.mode.Set(mode.Ended, true)
	m.noteEnded()
	r.env.At("replica.stepDown")
	r.env.ObserveEach(0, r.rows.Count(), EventSlave, r.rows.Applied, "")
	m.reset()
	r.reader.SetMaster(nil)
	r.transfers.current = nil
}

// reset drops all speculation. Requests whose effects were never proposed did not run; only
// the log shows the outcome of the others.
func (m *master) reset() {
	const unrun = messages.Code_CODE_NOT_MASTER
	m.generation++
	m.dropPause(unrun)
	for _, a := range m.active.Sorted() {
		for _, t := range a.queue {
			m.abandon(t, &messages.Reply{Code: unrun, MasterNode: m.hint()})
		}
		a.queue = nil
		m.release(a)
		m.weigh(a, 0)
	}
	for _, b := range append(append(m.inFlight, m.queue...), m.open) {
		code := messages.Code_CODE_OUTCOME_UNKNOWN
		if b.index == 0 {
			code = unrun
		} else {
			m.r.host.rounds.inFlight -= len(b.entry.GetTurns())
		}
		for _, g := range b.replies {
			m.answer(g.req, &messages.Reply{Code: code, MasterNode: m.hint()})
		}
	}
	m.reads.reset(unrun)
	m.dropOutcomes(unrun)
	m.failing.dropOperations(unrun)
	m.open, m.queue, m.inFlight = m.nextBatch(), nil, nil
	if !m.r.env.Planted("keep-speculation") {
		m.rows = liveRows{}
	}
	m.sessions, m.active = map[sessionID]*session{}, turns.Pool[*activation]{}
	m.stateReads = stateReads{}
	m.tasks.runner.Stop()
	m.forget()
}

func (m *master) hint() string {
	if m.r.lead != 0 && m.r.lead != m.r.env.ID {
		return m.r.peers.node[m.r.lead]
	}
	return ""
}

// request handles a call. A slave only names the likely master.
func (r *Replica) request(req *call.Request) {
	switch m := r.master; {
	case r.reader.Reject(req):
	case m == nil || !m.mode.Allows(mode.Serve):
		r.noteUnready()
		r.reader.WithoutMaster(req)
	case req.Call.GetQuestion() != nil:
		m.question(req)
	default:
		m.take(req)
	}
}

// answer ends a request.
func (m *master) answer(req *call.Request, reply *messages.Reply) {
	m.finished(req)
	reply.Partition, reply.Term = m.r.env.PartitionOf(req), m.term
	if reply.GetMasterNode() == "" && reply.GetCode() != messages.Code_CODE_NOT_MASTER && reply.GetCode() != messages.Code_CODE_OUTCOME_UNKNOWN {
		reply.MasterNode = m.r.env.Cfg.NodeID
	}
	if m.r.env.Observed() {
		m.r.env.ObserveAt(reply.GetPartition(), EventReply, reply.GetIndex(), "", reply.GetCode().String())
	}
	shared.EndTrace(req, reply)
	req.Answer(reply)
}

// propose proposes the waiting effects, as far as Limits.RoundsInFlight allows.
func (r *Replica) propose() {
	m := r.master
	if m == nil || !m.mode.Allows(mode.Propose) {
		return
	}
	if m.mode.Allows(mode.Record) {
		m.tryOutcomes()
	}
	if m.due() {
		m.queue = append(m.queue, m.open)
		m.open = m.nextBatch()
	}
	for len(m.queue) > 0 && len(m.inFlight) < r.env.Cfg.Limits.RoundsInFlight {
		b := m.queue[0]
		m.queue = m.queue[1:]
		if !m.proposeBatch(b) {
			return
		}
	}
	m.reads.ask()
	r.ready()
	if r.master == m {
		m.outbox.pump()
	}
}

// proposeBatch proposes one entry. After a refusal nothing that was computed later may be
// proposed: all speculation is dropped, and turns wait until everything proposed before is
// applied.
func (m *master) proposeBatch(b *batch) bool {
	r := m.r
	r.ready() // lastIndex is exact only when raft has nothing pending
	if r.master != m {
		return false
	}
	m.outbox.reportDelivered(b.entry)
	m.clock.stamp(b.entry)
	b.began = r.env.Cfg.Steady()
	data, err := proto.Marshal(b.entry)
	shared.Invariant(err == nil, "marshal an entry: %v", err)
	r.env.At("replica.propose")
	err = raft.ErrProposalDropped
	if !r.env.Fails("replica.refuseProposal") {
		err = r.rn.Propose(data)
	}
	if err != nil {
		r.env.Reached("raft refused a proposal")
		r.env.Logger.Info("raft dropped a proposal; returning its requests for retry", "error", err)
		m.queue = append([]*batch{b}, m.queue...)
		m.resumeAt = r.lastIndex
		m.mode.Set(mode.Resetting, true)
		m.reset()
		m.resume()
		return false
	}
	b.index = r.lastIndex + 1
	if m.moves.progress.witness == 0 && r.rows.Applied >= m.moves.changeAt {
		m.moves.progress.witness = b.index
	}
	for _, a := range b.answers {
		a.Index = b.index
	}
	m.inFlight = append(m.inFlight, b)
	r.host.rounds.inFlight += len(b.entry.GetTurns())
	r.env.Observe(EventPropose, b.index, "", "")
	r.ready()
	shared.Invariant(r.master != m || r.lastIndex >= b.index, "entry %d was proposed, but the log ends at %d", b.index, r.lastIndex)
	return r.master == m
}

// resume lets turns run again after a refused proposal or a split.
func (m *master) resume() {
	if m.mode.Is(mode.Resetting) && m.r.rows.Applied >= m.resumeAt {
		m.mode.Set(mode.Resetting, false)
		m.r.env.Reached("a refused proposal was got over")
		m.becomeReady()
	}
}

// committed releases what waited for entries up to index.
func (m *master) committed(index, term uint64) {
	if m.mode.Is(mode.Loading) {
		if term == m.term && m.mode.Allows(mode.Load) {
			m.becomeReady()
		}
		return
	}
	for len(m.inFlight) > 0 && m.inFlight[0].index <= index {
		b := m.inFlight[0]
		m.inFlight = m.inFlight[1:]
		m.settle(b)
	}
	m.reads.advance()
	m.resume()
}

func (m *master) settle(b *batch) {
	m.r.env.Observe(EventCommit, b.index, "", "")
	m.r.env.At("replica.committed")
	for _, t := range b.entry.GetTurns() {
		part := &m.parts[t.GetOffset()]
		if part.turns++; part.newest == b {
			part.newest = nil
		}
		m.newer.committed(t)
	}
	for _, a := range b.answers {
		a.Batch = 0
	}
	for _, g := range b.replies {
		g.reply.Index = b.index
		m.answer(g.req, g.reply)
	}
	b.replies, b.answers = nil, nil
	m.r.env.At("replica.answered")
	if b.more {
		m.begin(b)
	}
	m.r.host.rounds.committed(len(b.entry.GetTurns()), m.r.env.Cfg.Steady()-b.began)
	b.entry = nil // rows, timers and buckets refer to the batch until they are written
	m.r.host.checkRound()
}

// begin starts the sends, timers and tasks of a committed entry.
func (m *master) begin(b *batch) {
	for _, t := range b.entry.GetTurns() {
		if len(t.GetSends()) > 0 && !m.r.env.Planted("send-ungated") {
			for _, s := range t.GetSends() {
				m.outbox.add(t.GetOffset(), apply.SendOf(actors.ActorID{Kind: t.GetKind(), Key: t.GetKey()}, s))
			}
		}
		m.timers.committed(t)
		if len(t.GetWorks()) > 0 || t.GetCause().GetWork() != nil {
			m.tasks.committed(t)
		}
	}
}

// written forgets the rows that the store has now.
func (m *master) written(index uint64) {
	if m.mode.Is(mode.Flushing) {
		m.becomeReady()
		m.r.env.Wake()
	}
	m.rows.written(index)
	maps.DeleteFunc(m.unwritten, func(_ actors.ActorID, o *rows.Overlay) bool { return o.Flushed(index) })
	m.timers.written(index)
	m.forgetSessions(index)
}

// decodedOf returns the effects of an entry that this master made itself.
func (r *Replica) decodedOf(e *pb.Entry) *messages.Entry {
	if m := r.master; m != nil && e.GetTerm() == m.term {
		for _, b := range m.inFlight {
			if b.index == e.GetIndex() {
				return b.entry
			}
		}
	}
	return nil
}

func (m *master) ticked() {
	m.checkSlowActors()
	m.reads.ticked()
	m.resume()
	m.transferForKind()
	m.shutTicked()
	m.pauseTicked()
	m.moves.ticked()
	m.failing.ticked()
	if m.obstacle() == "" {
		m.servedAt = m.r.env.Cfg.Steady()
	}
	if !m.mode.Allows(mode.StartWork) {
		return
	}
	m.newer.ticked()
	m.outbox.ticked()
	if len(m.queue) == 0 {
		for _, pt := range m.r.rows.Partitions() {
			m.parts[pt.Offset].indexes.ticked()
		}
	}
	if err := m.timers.ticked(); err != nil {
		panic(fmt.Errorf("group %d: read the timers: %w", m.r.env.Group, err))
	}
	m.retries.run(m.r.env.Tick)
	m.timers.fireReady()
	if m.r.env.Tick%20 == 0 {
		m.passivateExpired()
	}
}

// Now returns the time of the group's partitions; false while the master is loading.
func (m *master) Now() (int64, bool) {
	if m.mode.Is(mode.Loading) {
		return 0, false
	}
	return m.clock.now(), true
}

// PendingSends returns the undelivered sends of an actor.
func (m *master) PendingSends(pt *apply.Partition, id actors.ActorID) *messages.PendingSends {
	return m.outbox.pendingOf(pt, id)
}

// IndexCache returns the cache of an index that the master maintains, or nil.
func (m *master) IndexCache(pt *apply.Partition, kind string, id uint64) *query.IndexCache {
	for _, x := range m.parts[pt.Offset].indexes.all {
		if x.id == id && x.row.GetKind() == kind {
			return &x.cache
		}
	}
	return nil
}
