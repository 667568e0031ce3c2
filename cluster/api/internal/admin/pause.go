package admin

import (
	"context"
	"net/http"
	"strings"
	"time"

	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/cluster/api/internal/parse"
	"github.com/ringmaster/ringmaster/cluster/api/internal/respond"
	"github.com/ringmaster/ringmaster/cluster/api/internal/routing"
	"github.com/ringmaster/ringmaster/cluster/api/internal/views"
	"github.com/ringmaster/ringmaster/internal/paused"
	"github.com/ringmaster/ringmaster/messages"
)

// Pause pauses and resumes the timers, tasks and subscriptions of the cluster.
type Pause struct {
	Engine Ring
	// Change is nil if the paths do not exist.
	Change func(ctx context.Context, m *messages.PauseWorkRequest) (*messages.RingChange, error)
	Names  *respond.Names
	// Timeout limits the wait for the ring owner.
	Timeout time.Duration
}

// Endpoints returns the paths of pauses.
func (ps *Pause) Endpoints() routing.Endpoints {
	if ps.Change == nil {
		return nil
	}
	return routing.Endpoints{views.PauseWorkPath: ps.endpoint(false), views.ResumeWorkPath: ps.endpoint(true)}
}

func (ps *Pause) endpoint(resume bool) routing.Endpoint {
	return routing.Post(func(w http.ResponseWriter, r *http.Request) {
		table, p := ps.change(r, resume)
		if p != nil {
			p.Write(w)
			return
		}
		respond.JSON(w, http.StatusOK, views.PausedWork{Paused: append([]string{}, table.GetPausedWork().GetClasses()...), Epoch: table.GetEpoch()})
	})
}

// change applies a request and returns the table after it.
func (ps *Pause) change(r *http.Request, resume bool) (*messages.Table, *respond.Problem) {
	values, p := parse.Query(r, "work")
	if p != nil {
		return nil, p
	}
	m := &messages.PauseWorkRequest{Classes: paused.Classes(), Resume: resume}
	if values.Has("work") {
		m.Classes = strings.Split(values.Get("work"), ",")
	}
	if err := paused.Check(m.GetClasses()); err != nil {
		return nil, respond.Invalid("%v", err)
	}
	ctx, cancel := context.WithTimeout(r.Context(), ps.Timeout)
	defer cancel()
	// Before level 3, the table's master may run a program that lacks the command.
	table, p := newestTable(ctx, ps.Engine, ps.Names)
	if p != nil || resume && table.GetPausedWork() == nil {
		return table, p
	}
	if level := ring.Finalized(table); level < ring.Level3 {
		return nil, respond.NewProblem(http.StatusUnprocessableEntity, "rejected", paused.NeedsUpgrade(level))
	}
	if _, err := ps.Change(ctx, m); err != nil {
		return nil, respond.ProblemOf(err, ps.Names)
	}
	return newestTable(ctx, ps.Engine, ps.Names)
}
