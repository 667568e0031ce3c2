package master

import (
	"cmp"
	"log/slog"
	"slices"

	"github.com/ringmaster/ringmaster/actors/internal/library"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/actors/replica/internal/tasks"
	"github.com/ringmaster/ringmaster/actors/replica/internal/timers"
	"github.com/ringmaster/ringmaster/actors/replica/turns"
	"github.com/ringmaster/ringmaster/messages"
)

// Host is what the masters on one loop share.
type Host struct {
	// Turns configures all activations of the loop, including those of stale reads. Its Costs and Results belong to the node.
	Turns  turns.Config
	Rounds *roundScheduler
	// Tasks belongs to all loops of the node.
	Tasks   *tasks.Pool
	Permits *tasks.Permits

	programs  programs
	schedules *timers.ScheduleWatcher
	// active lists the activations of all masters. activeBytes is their part of shared.Totals.Active.
	active      []*activations
	activeBytes int
	spareRuns   spareRuns
	entries     entryEncoder
}

// NewHost returns the host of the masters on a node's first loop.
func NewHost(node *shared.Node) *Host {
	return newHost(node, tasks.NewPool(node), turns.NewCosts(node.Cfg.Behaviors, node.Cfg.Steady), newResultMemory(node))
}

// OnLoop returns the host of a further loop.
func (h *Host) OnLoop(node *shared.Node) *Host {
	return newHost(node, h.Tasks, h.Turns.Costs, h.Turns.Results)
}

func newHost(node *shared.Node, pool *tasks.Pool, costs *turns.Costs, results *turns.ResultMemory) *Host {
	cfg, p := &node.Cfg, programs{node}
	logger := cmp.Or(cfg.Logger, slog.New(slog.DiscardHandler))
	return &Host{
		Rounds: newRoundScheduler(node), Tasks: pool, Permits: tasks.NewPermits(node, pool),
		programs: p, schedules: timers.NewScheduleWatcher(node), Turns: turns.Config{
			System: cfg.System, Loop: cfg.Loop, Behaviors: cfg.Behaviors,
			Elsewhere: func(kind string) bool { return len(p.nodesWith(kind)) > 0 }, Replies: p.replies, TaskOptions: p.taskOptions,
			Costs: costs, Results: results, Workers: cfg.Workers, Crashes: cfg.Crashes, Watch: cfg.Turns,
			Host: library.Host{
				Level: node.WritableLevel, ActivationBytes: cfg.Limits.ActivationBytes,
				Yields: true, Logger: logger, Warnings: library.NewWarningLimiter(logger, cfg.Steady),
				CountIncident: cfg.Turns.CountIncident, DefersReports: true, Reserves: true,
			},
		},
	}
}

// Downgrades reports whether a node lacks a kind or a version that this node serves, and that the group's
// actors use. Such a node gets no mastership for balance.
func (h *Host) Downgrades(node string, written []*messages.KindVersion) bool {
	p := h.programs
	kinds := p.kindsOf(node)
	return len(kinds) > 0 && slices.ContainsFunc(written, func(k *messages.KindVersion) bool {
		kind := k.GetKind()
		return p.node.Cfg.Behaviors[kind] != nil && p.lacks(node, kinds, kind) && p.versionOf(node, kind) < max(k.GetVersion(), 1)
	})
}

// spareRuns keeps finished batches for reuse. New batches would not be in the processor's cache.
type spareRuns []*turnRun

// spareRunsMax limits the batches that are kept after a burst.
const spareRunsMax = 1024

func (s *spareRuns) get() *turnRun {
	last := len(*s) - 1
	if last < 0 {
		return &turnRun{}
	}
	run := (*s)[last]
	(*s)[last], *s = nil, (*s)[:last]
	return run
}

func (s *spareRuns) put(run *turnRun) {
	if len(*s) < spareRunsMax {
		*run = turnRun{}
		*s = append(*s, run)
	}
}
