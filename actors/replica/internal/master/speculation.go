package master

import (
	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica/internal/failing"
	"github.com/ringmaster/ringmaster/actors/replica/internal/outbox"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/actors/replica/internal/tasks"
	"github.com/ringmaster/ringmaster/actors/replica/internal/timers"
	"github.com/ringmaster/ringmaster/messages"
)

// speculation holds the parts of a master that may depend on uncommitted turns. Each part uses only the parts
// declared before it, except that the runner also calls the parts of the second block.
type speculation struct {
	pipeline *pipeline
	sessions *sessions
	active   *activations
	dedup    *dedup
	sets     *timers.Sets
	failing  *failing.List
	outbox   *outbox.Outbox
	tasks    *tasks.Table
	recorder *recorder
	runner   *runner
	firing   *firing

	transactions *transactions
	crowds       *crowds
	asks         *asks
	verdicts     *verdicts

	eventReads eventReads
	reconciler *reconciler
}

// speculate replaces the speculation with empty parts.
func (m *Master) speculate() {
	env := m.env
	state := m.state
	ledger := &m.ledger
	s := &m.speculation
	s.pipeline = newPipeline(env, ledger.term, len(ledger.parts))
	m.reads.pipeline = s.pipeline
	s.sessions = &sessions{env: env, state: state, clock: m.clock, byID: map[sessionID]*session{}}
	s.active = newActivations(env, state, m.host, ledger)
	s.dedup = &dedup{
		env: env, state: state, ledger: ledger, reads: &m.reads, pipeline: s.pipeline,
		sessions: s.sessions, active: s.active,
	}
	s.sets = timers.NewSets(env)
	s.failing = failing.NewList(env, state, ledger.answer)
	s.outbox = outbox.New(env, state, s.failing)
	s.tasks = tasks.New(tasks.Config{
		Env: env, State: state, Clock: m.clock, Failing: s.failing, Pool: m.host.Tasks, Permits: m.host.Permits,
		Behavior: m.kinds.behaviorOf,
	})
	s.recorder = &recorder{
		env: env, ledger: ledger, clock: m.clock, pipeline: s.pipeline, active: s.active, sets: s.sets,
		outbox: s.outbox, tasks: s.tasks, sessions: s.sessions,
	}
	for _, part := range ledger.parts {
		s.recorder.indexes = append(s.recorder.indexes, indexes{
			env: env, state: state, log: m.log, pipeline: s.pipeline, unwritten: &s.active.unwritten,
			pt: part.Partition,
		})
	}
	s.runner = &runner{
		env: env, log: m.log, mode: m.mode, reader: m.reader, host: m.host, ledger: ledger, clock: m.clock,
		reads: &m.reads, kinds: &m.kinds, failures: &m.failures, pipeline: s.pipeline, active: s.active, sets: s.sets,
		tasks: s.tasks, recorder: s.recorder, contention: &m.contention,
	}
	s.transactions = &transactions{
		env: env, state: state, mode: m.mode, ledger: ledger, pipeline: s.pipeline, sessions: s.sessions, active: s.active,
		recorder: s.recorder, runner: s.runner, admit: m.admitTurn,
	}
	s.crowds = &crowds{env: env, ledger: ledger, runner: s.runner, gates: &m.gates, receivers: map[uint32]crowdedReceiver{}}
	s.runner.transactions, s.runner.crowds = s.transactions, s.crowds
	s.asks = newAsks(env, ledger, s.runner)
	s.verdicts = &verdicts{
		env: env, failing: s.failing, runner: s.runner, since: env.Tick, actors: map[actors.ActorID]*failureHistory{},
	}
	s.runner.asks, s.runner.verdicts, s.recorder.verdicts = s.asks, s.verdicts, s.verdicts
	s.failing.OnFailure = s.verdicts.workFailed
	s.reconciler = &reconciler{
		env: env, state: state, log: m.log, pipeline: s.pipeline, outbox: s.outbox, runner: s.runner, quota: env.NewQuota(),
	}
	s.eventReads = eventReads{quota: env.NewQuota()}
	s.firing = &firing{
		env: env, mode: m.mode, ledger: ledger, pipeline: s.pipeline, active: s.active, sets: s.sets, failing: s.failing,
		recorder: s.recorder, runner: s.runner, queue: timers.NewQueue(env, state, s.sets), quota: env.NewQuota(), outbox: s.outbox,
		declarations: &declarations{
			env: env, state: state, mode: m.mode, clock: m.clock, ledger: ledger, kinds: &m.kinds, pipeline: s.pipeline, active: s.active,
			sets: s.sets, recorder: s.recorder, watcher: m.host.schedules, actors: map[actors.ActorID]*scheduledActor{},
		},
	}
}

// reset drops all speculation. Requests whose effects were never proposed did not run; only the log shows the
// outcome of the proposed requests.
func (m *Master) reset() {
	m.ignoreResults()
	m.liveQueries.Redirect(m.ledger.masterElsewhere())
	m.redirectEarly()
	m.backups.drop()
	m.active.dropAll()
	m.transactions.drop()
	m.ledger.redirectWaiting()
	m.crowds.drop()
	m.asks.drop()
	m.gates.drop()
	for _, b := range m.pipeline.all() {
		code := messages.Code_CODE_NOT_MASTER
		decides := len(b.decided) > 0 // the next master decides again
		m.plantedDecisionRefused(&decides)
		if b.index != 0 || decides {
			code = messages.Code_CODE_OUTCOME_UNKNOWN
		}
		if b.index != 0 {
			m.host.Rounds.Dropped(len(b.entry.GetTurns()))
		}
		for _, g := range b.replies {
			m.ledger.answer(g.req, &messages.Reply{Code: code, MasterNode: m.ledger.masterElsewhere()})
		}
	}
	m.reads.reset()
	m.redirectEventReads()
	m.dedup.dropOutcomes()
	m.failing.DropOperations(m.ledger.redirect)
	defer m.plantedKeepSpeculation(m.active.unwritten)
	m.speculate()
}

// ignoreResults makes every Result of the current speculation do nothing, and returns its part of the node's memory.
func (m *Master) ignoreResults() {
	m.runner.closed = true
	m.sessions.close()
	m.transactions.usage.Set(&m.env.Prepared, 0)
	m.outbox.Close()
	m.tasks.Close()
}

// resetUntil drops all speculation, and lets no turn run until an entry is applied.
func (m *Master) resetUntil(index uint64) {
	m.reset()
	m.resumeAt = index
	m.mode.Set(shared.BlockResetting, true)
}

// resume ends the wait of resetUntil once the entry is applied.
func (m *Master) resume() {
	if m.mode.Is(shared.BlockResetting) && m.state.Applied >= m.resumeAt && m.env.Tick >= m.resumeTick {
		m.mode.Set(shared.BlockResetting, false)
		m.env.Reached("a master recovered from a refused proposal")
		m.load()
	}
}

// noteEnded records what was pending when a mastership ended.
func (m *Master) noteEnded() {
	p, waiting := m.pipeline, 0
	for _, b := range p.inFlight {
		waiting += len(b.replies)
	}
	m.env.ReachedIf(len(p.queue)+len(p.open.entry.GetTurns()) > 0, "a mastership ended with effects that were not proposed")
	m.env.ReachedIf(len(p.inFlight) > 0, "a mastership ended with pending proposals")
	m.env.ReachedIf(waiting > 0, "a mastership ended with replies that waited for a commit")
	m.env.ReachedIf(len(m.reads.asked)+len(m.reads.arrived) > 0, "a mastership ended with queries to confirm")
	m.env.ReachedIf(len(m.active.pool.Running()) > 0, "a mastership ended with turns that ran")
}
