package overview

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/ringmaster/ringmaster/cluster/operator"
	"github.com/ringmaster/ringmaster/internal/sched"
)

// ownerPeriod is the pause between two requests for the ring owner's report.
const ownerPeriod = 2 * time.Second

// ownerReports has the ring owner's newest report. Updates never wait for one, because an owner without a majority
// does not answer.
type ownerReports struct {
	newest atomic.Pointer[operator.OwnerReport]
}

// follow keeps the report current until the context ends, and then forgets it.
func (o *ownerReports) follow(ctx context.Context, get func(ctx context.Context, path string, into any) error) {
	defer o.newest.Store(nil)
	for {
		o.newest.Store(new(operator.AskOwner(ctx, get)))
		if sched.Sleep(ctx, ownerPeriod) != nil {
			return
		}
	}
}

func (o *ownerReports) addTo(c *operator.ClusterStatus) {
	if report := o.newest.Load(); report != nil {
		c.AddOwner(*report)
	}
}
