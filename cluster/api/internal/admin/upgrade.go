package admin

import (
	"context"
	"net/http"
	"time"

	"github.com/ringmaster/ringmaster/cluster/api/internal/httpio"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/messages"
)

// Upgrade shows and finalizes a rolling upgrade.
type Upgrade struct {
	Engine Ring
	// Finalize is nil if the paths do not exist.
	Finalize func(ctx context.Context, m *messages.FinalizeUpgradeRequest) (*messages.RingChange, error)
	Names    *httpio.Names
	// Timeout limits the wait for the ring owner.
	Timeout time.Duration
}

// Endpoints returns the paths of upgrades.
func (u *Upgrade) Endpoints() httpio.Endpoints {
	if u.Finalize == nil {
		return nil
	}
	return httpio.Endpoints{
		apitypes.UpgradePath: httpio.Get(httpio.JSON(u.serve)), apitypes.FinalizePath: httpio.Post(httpio.JSON(u.serve)),
	}
}

func (u *Upgrade) serve(r *http.Request) (any, *httpio.Problem) {
	ctx, cancel := context.WithTimeout(r.Context(), u.Timeout)
	defer cancel()
	table, p := newestTable(ctx, u.Engine, u.Names)
	if p == nil && r.Method == http.MethodPost {
		// Without a level, the request would succeed without effect while a member has the old program.
		request := &messages.FinalizeUpgradeRequest{Level: apitypes.UpgradeOf(table).NewestLevel, Reason: "an operator finalized it"}
		if _, err := u.Finalize(ctx, request); err != nil {
			p = httpio.ProblemOf(err, u.Names)
		} else {
			table, p = newestTable(ctx, u.Engine, u.Names)
		}
	}
	if p != nil {
		return nil, p
	}
	view := apitypes.UpgradeOf(table)
	view.Node = u.Names.Self()
	return view, nil
}
