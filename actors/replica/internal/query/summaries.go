package query

import (
	"slices"

	"github.com/ringmaster/ringmaster/actors/index"
	"github.com/ringmaster/ringmaster/actors/replica/internal/apply"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/messages"
)

const (
	// summaryTicks is how long a summary outlasts its last lookup: ten minutes.
	summaryTicks = 12_000
	// summaryPauseTicks is the pause of a build that lacks memory or has met damage: a minute.
	summaryPauseTicks = 1200
	// summaryShare is the fraction of the activations' memory that a node's summaries may take.
	summaryShare = 4
	// stepShare is the fraction of a question's budget that a lookup spends on a build. That costs about as much as the
	// seeks in all partitions of a large group.
	stepShare = 4
)

// summaries keeps the summaries of a replica current, and within their memory. Lookups build them step by step, so an
// index that nobody reads costs nothing.
type summaries struct {
	env    *shared.Env
	state  *apply.State
	log    Log
	status func(pt *apply.Partition, kind string, x *index.Index) (*messages.IndexStatus, error)
	all    []*summary
	// noted is the newest entry that the summaries have seen.
	noted uint64
}

// prepare returns the summary for a lookup, as of the applied entry; nil if none can help.
func (ss *summaries) prepare(kind string, matching *index.Selection) *summary {
	x := matching.Index
	fixed := fixedFields(matching)
	// The rows of a snapshot or a restore reach the store without changes of indexes, so a filter would miss them.
	if fixed == 0 || !ss.log.RowsLoaded() || ss.state.WaitsForRestore() != "" {
		return nil
	}
	ss.catchUp() // a master answers questions before Reader.Applied is called
	i := slices.IndexFunc(ss.all, func(s *summary) bool { return s.index.ID == x.ID && s.kind == kind && len(s.fields) == fixed })
	if i < 0 {
		i = len(ss.all)
		ss.all = append(ss.all, ss.create(kind, x, fixed))
	}
	s := ss.all[i]
	s.usedAt = ss.env.Tick
	if s.missing > 0 && ss.env.Tick >= s.pausedUntil {
		ss.build(s)
	}
	return s
}

func (ss *summaries) create(kind string, x *index.Index, fixed int) *summary {
	s := &summary{
		env: ss.env, kind: kind, index: x, fields: x.Fields[:fixed],
		rowKey: rows.IndexKey(kind, x.ID), prefix: rows.IndexEntryKey(kind, index.Prefix(x.ID)),
		parts: make([]partSummary, ss.state.Count()), missing: ss.state.Count(),
	}
	s.usage.Set(&ss.env.Summaries, partBytes*len(s.parts))
	return s
}

// build takes one step towards the missing filters.
func (ss *summaries) build(s *summary) {
	budget := ss.env.Budget()
	step := max(budget.Rows/stepShare, 1)
	budget.Rows = step
	defer func() { ss.env.Scanned(step - budget.Rows) }()
	for s.missing > 0 && !budget.Spent() {
		for s.parts[s.scan.offset].status != nil {
			s.scanNext()
		}
		pt := ss.state.Partitions()[s.scan.offset]
		status, err := ss.status(pt, s.kind, s.index)
		if err == nil && !status.GetReady() {
			s.scanNext()
			return
		}
		// Builds leave some memory free, so that they don't cause the drops in ticked.
		crowded := ss.env.Summaries.Load() > ss.memoryLimit()/8*7
		if err == nil && !crowded {
			err = s.advance(pt, status, budget)
		}
		if err != nil || crowded {
			// Lookups read the partition instead, and report an error that concerns them.
			s.scanNext()
			s.pausedUntil = ss.env.Tick + summaryPauseTicks
			return
		}
		budget.Rows -= seekRows
	}
}

func (ss *summaries) memoryLimit() int {
	return ss.env.Within(ss.env.Cfg.Limits.ActivationBytes) / summaryShare
}

// catchUp passes the newly applied entries to the summaries. It must run before their rows are written.
func (ss *summaries) catchUp() {
	for _, s := range ss.all {
		unseen := ss.state.WaitingFrom(ss.noted + 1)
		for i := range unseen {
			s.note(unseen[i].Effects())
		}
	}
	ss.noted = ss.state.Applied
}

// ticked drops the unused summaries, and others while memory is short.
func (ss *summaries) ticked() {
	ss.dropIf(func(s *summary) bool {
		return ss.env.Tick-s.usedAt > summaryTicks || ss.env.Summaries.Load() > ss.memoryLimit()
	})
}

func (ss *summaries) dropAll() { ss.dropIf(func(*summary) bool { return true }) }

func (ss *summaries) dropIf(drops func(*summary) bool) {
	ss.all = slices.DeleteFunc(ss.all, func(s *summary) bool {
		if !drops(s) {
			return false
		}
		s.usage.Set(&ss.env.Summaries, 0)
		return true
	})
}
