package chaos

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/consistency"
	"github.com/ringmaster/ringmaster/cluster/internal/verify/committed"
	"github.com/ringmaster/ringmaster/cluster/internal/verify/failing"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/messages"
)

// checkFailing reports the work that does not recover. waited is set if any work was failing.
func (r *run) checkFailing() (found, waited bool) {
	failed, waited := failing.Await(healedCluster{r})
	for _, w := range failed {
		r.verifier.violate("%s: %s", failing.Guarantee, w)
	}
	return len(failed) > 0, waited
}

// healedCluster implements failing.Cluster.
type healedCluster struct{ *run }

func (c healedCluster) Failing(retry bool) (list []*messages.FailingWork) {
	method, path := http.MethodGet, apitypes.FailingPath+"?limit="
	if retry {
		method, path = http.MethodPost, apitypes.FailingPath+"/retry?all=true&limit="
	}
	view, err := c.askFailing(method, fmt.Sprint(path, failing.ListedMax))
	if err != nil && c.checker != nil { // without a record, the nodes may be too old for the route
		c.noVerdict = fmt.Sprintf("the cluster does not list its failing work: %v", err)
	}
	for _, w := range view.Work {
		// A cluster that the run has not started may have failing work of others.
		names := w.Actor + " " + w.Name
		if c.checker == nil && !strings.Contains(names, c.bench.run) && !strings.Contains(names, c.prefix) {
			continue
		}
		kind, key, _ := strings.Cut(w.Actor, "/")
		list = append(list, &messages.FailingWork{
			Id: w.ID, Type: messages.WorkType(messages.WorkType_value["WORK_TYPE_"+strings.ToUpper(w.Type)]),
			Kind: kind, Key: key, Method: w.Method, Name: w.Name, Reason: w.Reason,
		})
	}
	return list
}

// askFailing asks one node after the other, until all partitions have answered.
func (r *run) askFailing(method, path string) (view apitypes.FailingView, err error) {
	for _, address := range r.target.Addresses() {
		ctx, cancel := context.WithTimeout(r.ctx, r.cfg.Patience)
		view = apitypes.FailingView{}
		err = ask(ctx, method, address, path, nil, &view)
		cancel()
		if err == nil && len(view.Unanswered) > 0 {
			err = errors.New(view.Problem)
		}
		if err == nil {
			break
		}
	}
	return view, err
}

func (c healedCluster) Read(read func(*committed.Log, func(actors.ActorID) *consistency.ActorState)) {
	if c.checker != nil && c.checker.CatchUp() == nil { // finalChecks reports the error
		c.checker.Read(c.clock.Now(), read)
	}
}

func (c healedCluster) Horizon() time.Duration {
	if !c.cfg.forwardsTasks() {
		return 0
	}
	return min(c.driver.Run().Horizon, aheadMax-c.clock.Ahead())
}

func (c healedCluster) Jump(d time.Duration) { c.jump(d) }

func (c healedCluster) Sleep(d time.Duration) { c.pause(c.ctx, d) }
