package master

import (
	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica/internal/apply"
	"github.com/ringmaster/ringmaster/actors/replica/internal/live"
	"github.com/ringmaster/ringmaster/actors/replica/internal/query"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/actors/replica/turns"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/messages"
)

// Log is the replicated log, as its master sees it.
type Log interface {
	// Advance carries out what the log has pending. It may call the master back, or end its term.
	Advance()
	// LastIndex is the newest entry of the log. It is exact right after Advance.
	LastIndex() uint64
	// Propose appends an entry and returns its index. The caller must call Advance before and after.
	// The log keeps a copy of data.
	Propose(data []byte) (index uint64, err error)
	// ReadIndex asks a majority to confirm the master. The answer goes to Master.Confirmed, unless
	// it is lost.
	ReadIndex(context []byte)
	// Flush starts to write the rows of the applied entries.
	Flush()
	// Announce tells the node whether the master is ready.
	Announce()
	// MasterNode is the node of the newest known master, or empty.
	MasterNode() string
	// NoSpace returns why the group takes no more data, or an empty string if it has space.
	NoSpace() string
	// HasSuccessor reports whether a replica on a suitable node could take over.
	HasSuccessor(suits func(node string) bool) bool
	// TransferForKind starts a transfer to a node that suits one of the kinds, and returns that node and kind.
	// It returns empty strings if there is no such node, or if the last attempt was too recent.
	TransferForKind(kinds []string, suits func(node, kind string) bool) (node, kind string)
}

// Master is the master of a group for one term.
type Master struct {
	env    *shared.Env
	state  *apply.State
	log    Log
	mode   *shared.Mode
	reader *query.Reader
	host   *Host

	// These parts last for the whole term.
	ledger      ledger
	clock       *apply.Clock
	reads       reads
	kinds       kinds
	backups     backups
	failures    turns.Failures
	liveQueries *live.Queries
	gates       gates
	contention  contention
	topicLags   topicLags
	early       earlyRequests
	sweeper     shared.Sweeper
	// limiter is nil except in partition 0.
	limiter *limiter
	// The parts in speculation are replaced by each reset.
	speculation

	// resumeAt is the entry that ends shared.BlockResetting.
	resumeAt uint64
	// resumeTick is the first tick for that after a refused proposal. Loaded tasks and returned requests
	// are ready at once, so the master would otherwise spin for as long as the log refuses.
	resumeTick uint64
	// reloadAt is the tick at which to load again, because damaged rows prevented the last load; 0 if they did not.
	reloadAt uint64
	// servedAt is the steady clock's time of the newest tick at which the master served.
	servedAt int64
	// wasLeaving is shared.BlockLeaving as of the last call of Propose.
	wasLeaving bool
}

// New returns the master of the current term. It serves once an entry of that term is committed.
func New(env *shared.Env, state *apply.State, log Log, blocked *shared.Mode, reader *query.Reader, host *Host) *Master {
	m := &Master{env: env, state: state, log: log, mode: blocked, reader: reader, host: host, servedAt: env.Cfg.Steady()}
	m.failures = turns.Failures{Tick: env.Cfg.Limits.Tick, QuarantineAfter: env.Cfg.Limits.PoisonAfter}
	m.ledger = newLedger(env, log, state.Partitions())
	m.ledger.results = host.Turns.Results.Open()
	m.clock = apply.NewClock(env, state)
	m.reads = reads{env: env, state: state, log: log, reader: reader, ledger: &m.ledger}
	m.kinds = kinds{env: env, state: state, log: log, mode: blocked, programs: host.programs, ledger: &m.ledger, reads: &m.reads}
	m.backups = backups{
		env: env, state: state, log: log, mode: blocked, ledger: &m.ledger, reads: &m.reads, handle: m.handlePostponed,
	}
	m.gates = gates{env: env, ledger: &m.ledger}
	m.contention = contention{env: env}
	m.early.until = env.Cfg.Steady() + earlyTicks*int64(env.Cfg.Limits.Tick)
	m.liveQueries = live.New(env, state, m)
	if env.Group.First() == ring.SystemPartition {
		m.limiter = newLimiter(m)
	}
	m.speculate()
	m.plantedEarlyExec()
	reader.SetMaster(m)
	return m
}

// End ends the term, and redirects all waiting callers.
func (m *Master) End() {
	m.mode.Set(shared.BlockEnded, true)
	m.ignoreResults() // first: after a panic below, they would reach the restarted replica
	m.ledger.end()
	m.noteEnded()
	m.env.At("replica.stepDown")
	m.env.ObserveEach(0, m.state.Count(), shared.EventSlave, m.state.Applied, "")
	m.reset()
	m.reader.SetMaster(nil)
	m.state.DropActorFilters()
}

// Result is a message that brings back the result of work that ran outside the replica, such as a
// batch of turns or a task. A result whose speculation was dropped does nothing.
type Result interface{ Deliver() }

// Work starts what the requests and results since the last wake-up have prepared.
func (m *Master) Work() {
	m.admitEarly()
	m.transactions.advance()
	m.admitWaiting()
	m.asks.advance()
	m.passReceipts()
	m.advanceTasks()
	m.admitEventReads()
	m.reads.runScans()
	m.liveQueries.Work()
	started := m.startLocalSends()
	m.runner.readStates()
	m.runner.startBehindResults()
	if started {
		// No proposal leaves before the end of the loop's pass, so the receivers' turns may as well share the open entry.
		m.env.WakeAfterHandlers()
		return
	}
	m.Propose()
}

// startLocalSends reports whether it has started a send before its commit.
func (m *Master) startLocalSends() bool {
	// A transfer, a split and a backup wait for the pending turns, so a chain of sends must not keep adding some.
	return m.outbox.HasLocal() && m.mode.Allows(shared.ActivityServe|shared.ActivityBackground) && m.outbox.StartLocal(m.admitCall)
}

// Tick handles timeouts, and continues what a pause, a reset or damage has delayed. The replica calls StartWork next.
func (m *Master) Tick() {
	m.expireEarly()
	m.sweeper.Run(m.env, m.sweep)
	m.contention.ticked()
	m.reads.ticked()
	m.runner.startBehindResults() // other masters may have freed memory
	m.tasks.Tick()
	m.tickLiveQueries()
	m.resume()
	m.reload()
	m.kinds.transferForKind()
	m.openIfRestored()
	m.backups.ticked()
	if m.sessions.trim() || m.active.needsWrite() {
		m.log.Flush()
	}
}

// sweep is the part of a tick that visits every running or waiting turn. A loaded master skips it in some ticks.
func (m *Master) sweep() {
	m.runner.checkSlowActors()
	m.runner.endReadLocks(m.env.Tick)
	m.transactions.ticked()
	m.gates.ticked()
	m.crowds.ticked()
	m.asks.ticked()
	m.runner.refuseWaiting()
	m.admitWaiting()
}

// StartWork starts the timers, retries and steps of index builds that are due in this tick.
func (m *Master) StartWork() {
	m.failing.Tick(m.mode.Allows(shared.ActivityBackground))
	if m.obstacle() == "" {
		m.servedAt = m.env.Cfg.Steady()
	}
	if !m.mode.Allows(shared.ActivityBackground) {
		return
	}
	m.kinds.newer.ticked()
	m.outbox.Tick()
	m.passReceipts()
	if len(m.pipeline.queue) == 0 {
		for i := range m.state.Count() {
			m.recorder.indexes[i].ticked()
		}
	}
	m.firing.ticked(m.clock.Now())
	m.failing.Retry()
	m.verdicts.ticked()
	m.reconciler.ticked()
	m.firing.fireReady()
	m.active.passivateExpired()
}

// Now returns the time of the group's partitions; false while the master is loading.
func (m *Master) Now() (int64, bool) {
	if m.mode.Is(shared.BlockLoading) {
		return 0, false
	}
	return m.clock.Now(), true
}

// PendingSends returns the undelivered sends of an actor.
func (m *Master) PendingSends(pt *apply.Partition, id actors.ActorID) *messages.PendingSends {
	return m.outbox.PendingOf(pt, id)
}

// Locked describes the transaction that an actor waits for; nil if there is none.
func (m *Master) Locked(id actors.ActorID) *messages.LockedActor {
	if a := m.active.pool.Get(id); a != nil && a.prepared != nil {
		return a.prepared.describe(m.env)
	}
	return nil
}

// IndexCache returns the cache of an index that the master maintains, or nil.
func (m *Master) IndexCache(pt *apply.Partition, kind string, id uint64) *query.IndexCache {
	for _, x := range m.recorder.indexes[pt.Offset].all {
		if x.id == id && x.row.GetKind() == kind {
			return &x.cache
		}
	}
	return nil
}
