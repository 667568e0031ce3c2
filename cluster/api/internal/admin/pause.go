package admin

import (
	"context"
	"net/http"
	"strings"
	"time"

	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/cluster/api/internal/httpio"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/feature"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// Pause pauses and resumes the timers, tasks and subscriptions of the cluster.
type Pause struct {
	Engine Ring
	// Change is nil if the paths do not exist.
	Change func(ctx context.Context, m *messages.PauseWorkRequest) (*messages.RingChange, error)
	Names  *httpio.Names
	// Timeout limits the wait for the ring owner.
	Timeout time.Duration
}

// Endpoints returns the paths of pauses.
func (ps *Pause) Endpoints() httpio.Endpoints {
	if ps.Change == nil {
		return nil
	}
	return httpio.Endpoints{apitypes.PauseWorkPath: ps.endpoint(false), apitypes.ResumeWorkPath: ps.endpoint(true)}
}

func (ps *Pause) endpoint(resume bool) httpio.Endpoint {
	return httpio.Post(httpio.JSON(func(r *http.Request) (any, *httpio.Problem) {
		table, p := ps.change(r, resume)
		if p != nil {
			return nil, p
		}
		return apitypes.PausedWork{Paused: append([]string{}, table.GetPausedWork().GetClasses()...), Epoch: table.GetEpoch()}, nil
	}))
}

// change applies a request and returns the table after it.
func (ps *Pause) change(r *http.Request, resume bool) (*messages.Table, *httpio.Problem) {
	values, p := httpio.ParseQuery(r, "work")
	if p != nil {
		return nil, p
	}
	m := &messages.PauseWorkRequest{Classes: protocol.PauseClasses(), Resume: resume}
	if values.Has("work") {
		m.Classes = strings.Split(values.Get("work"), ",")
	}
	if err := protocol.CheckPauseClasses(m.GetClasses()); err != nil {
		return nil, httpio.Invalid("%v", err)
	}
	ctx, cancel := context.WithTimeout(r.Context(), ps.Timeout)
	defer cancel()
	// Before level 3, the table's master may run a program that lacks the command.
	table, p := newestTable(ctx, ps.Engine, ps.Names)
	if p != nil || (resume && table.GetPausedWork() == nil) {
		return table, p
	}
	if level := ring.Finalized(table); !feature.Pauses.At(level) {
		return nil, httpio.NewProblem(http.StatusUnprocessableEntity, "rejected", protocol.PauseNeedsUpgrade(level))
	}
	if _, err := ps.Change(ctx, m); err != nil {
		return nil, httpio.ProblemOf(err, ps.Names)
	}
	return newestTable(ctx, ps.Engine, ps.Names)
}
