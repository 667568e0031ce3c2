package autobackup

import (
	"cmp"
	"context"
	"net/http"
	"slices"
	"time"

	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/internal/backups"
)

// sweepInputs are the facts whose change makes a sweep due.
type sweepInputs struct {
	location string
	keep     int
	maxAge   time.Duration
	// up names the members that run, if the location is a directory: their backups come and go
	// with them.
	up string
	// archiveFails is set if a node cannot write a segment to a directory, which may have been deleted.
	archiveFails bool
}

func (w *writer) sweepInputs(s *backups.ScheduleState) sweepInputs {
	if s.Schedule == nil {
		return sweepInputs{}
	}
	in := sweepInputs{location: s.Schedule.Location, keep: s.Schedule.Keep, maxAge: s.Schedule.MaxAge()}
	if !backups.IsRemote(in.location) {
		in.archiveFails = w.chain(s).Problem != ""
		for _, m := range w.cfg.Engine.Table().GetMembers() {
			if w.nodes.up(m) {
				in.up += m.GetName() + " "
			}
		}
	}
	return in
}

// sweep deletes the garbage and old segments, finds out which backups are still there, and applies the retention
// rules.
func (w *writer) sweep(ctx context.Context) error {
	s := w.state()
	inputs := w.sweepInputs(s)
	inventory := w.inventory(ctx, s)
	pruned := false
	unfinished := false
	if inventory.Error == "" && s.FirstChain != 0 { // else garbage may remain, whose segments must outlast it
		var err error
		unfinished, err = w.sweepArchive(ctx)
		if err != nil {
			inventory.Error = err.Error()
		}
	}
	err := w.update(ctx, func(s *backups.ScheduleState) error {
		pruned = s.Reconcile(inventory)
		return nil
	})
	w.swept = inputs
	w.nextSweep = time.Now().Add(sweepInterval)
	switch {
	case pruned && err == nil:
		w.nextSweep = time.Time{}
	case inventory.Error != "":
		w.cfg.Logger.Warn("cannot list or delete old backups", "error", inventory.Error)
		fallthrough
	case err != nil, unfinished:
		w.nextSweep = time.Now().Add(sweepRetry)
	}
	return err
}

// inventory sweeps on this node. For files that it cannot see in a directory, it asks their writer.
func (w *writer) inventory(ctx context.Context, s *backups.ScheduleState) backups.Inventory {
	own := w.files.sweep(ctx, s)
	inv := backups.Inventory{Unavailable: map[backups.Place]string{}, Deleted: map[backups.Place]bool{}, Error: own.Error}
	others := &sweepers{nodes: w.nodes, reports: map[string]*sweepReport{}}
	for _, g := range s.Garbage {
		switch {
		case slices.Contains(own.Deleted, g.Place):
			inv.Deleted[g.Place] = true
		case w.files.reaches(g.Place):
		case ring.MemberByName(w.cfg.Engine.Table(), g.Node) == nil: // no node can reach the files
			inv.Deleted[g.Place] = true
		default:
			inv.Deleted[g.Place] = slices.Contains(others.report(ctx, g.Node).Deleted, g.Place)
		}
	}
	for _, b := range s.Backups {
		if !own.Listed || b.Location != s.Schedule.Location {
			continue
		}
		report := own
		if _, found := own.Found[b.Name]; !found && !w.files.reaches(b.Place) {
			report = others.report(ctx, b.Node)
		}
		switch problem, found := report.Found[b.Name]; {
		case found:
			inv.Unavailable[b.Place] = problem
		case report.Listed:
			inv.Unavailable[b.Place] = "it is no longer in the location"
		default:
			inv.Unavailable[b.Place] = "only " + b.Node + " may have it: " + report.Error
		}
	}
	inv.Error = cmp.Or(inv.Error, others.firstError)
	return inv
}

// sweepers lets other nodes sweep, each at most once.
type sweepers struct {
	nodes   nodes
	reports map[string]*sweepReport
	// firstError is the first error from a node that answered. Nodes that are down have their own alerts.
	firstError string
}

func (s *sweepers) report(ctx context.Context, name string) *sweepReport {
	if r := s.reports[name]; r != nil {
		return r
	}
	r := &sweepReport{}
	s.reports[name] = r
	ctx, cancel := context.WithTimeout(ctx, sweepTimeout+2*callTimeout)
	defer cancel()
	switch m := ring.MemberByName(s.nodes.cfg.Engine.Table(), name); {
	case m == nil:
		r.Error = "the node is no longer a member"
	case !s.nodes.up(m):
		r.Error = "the node is down"
	default:
		if err := s.nodes.ask(ctx, m, http.MethodPost, sweepPath, struct{}{}, r); err != nil {
			r.Error = err.Error()
		} else if r.Error != "" {
			s.firstError = cmp.Or(s.firstError, name+": "+r.Error)
		}
	}
	return r
}
