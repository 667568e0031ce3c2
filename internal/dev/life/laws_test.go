package life

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/actors/workflow"
	"github.com/ringmaster/ringmaster/cluster/client"
	"github.com/ringmaster/ringmaster/cluster/operator"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/dev/life/app"
	pb "github.com/ringmaster/ringmaster/internal/dev/life/app/lifepb"
	"github.com/ringmaster/ringmaster/internal/dev/remains"
	"github.com/ringmaster/ringmaster/messages/runpb"
)

// checkLaws ends the workload, and checks what must hold after any action.
func (l *life) checkLaws() {
	l.startWork()
	l.sendBetweenAllPartitions()
	l.inParallel(bulletinFeature, topics, deliver)
	l.finishWork()
	c := l.dial()
	defer c.Close()
	l.awaitRest(c)

	exports := l.exportAll(copiedKinds...)
	found, err := findings(exports)
	l.findMessages(found)
	l.must(errors.Join(law("once", l.ledger.once(found)), law("whole", errors.Join(err, l.ledger.whole(found)))))
	l.ledger.settle(found)
	l.checkForwards(c)
	l.await("once: the delivery of all events", l.checkEvents)
	l.settleEvents()
	l.checkFollowers()
	l.checkCopies(c, exports)
	l.await("erased", l.checkErased)
	l.noteForgotten()
	l.heal()
	l.deleteOldData(c, exports)
	l.checkRooms(c)
	l.checkHalls(c)
	l.checkLocks(c)
	l.checkRevocations()
	l.await("flat", l.checkLevels)
}

func (l *life) exportAll(kinds ...string) map[string]table {
	exports := map[string]table{}
	for _, kind := range kinds {
		l.await("an export", func() (err error) {
			exports[kind], err = l.export(kind)
			return err
		})
	}
	return exports
}

func law(name string, err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("%s: %w", name, err)
}

// sendBetweenAllPartitions makes a transfer from each partition to each other one.
func (l *life) sendBetweenAllPartitions() {
	keys := make([]string, l.site.deployed.partitions)
	for n := 0; slices.Contains(keys, ""); n++ {
		key := cohort(l.step) + "p" + strconv.Itoa(n)
		keys[l.partitionOf(actors.ActorID{Kind: app.Accounts, Key: key})-1] = key
	}
	ctx, cancel := context.WithTimeout(l.ctx, *patience)
	defer cancel()
	var senders sync.WaitGroup
	for _, from := range keys {
		random := rand.New(rand.NewPCG(l.random.Uint64(), 0))
		senders.Go(func() {
			for _, to := range keys {
				f := feature{name: "send between partitions", run: func(u *use) error { return transferBetween(u, from, to) }}
				if err := l.work.use(ctx, f, random); err != nil {
					l.t.Errorf("alive: the transfer from %s to %s has not ended: %v", from, to, err)
					return
				}
			}
		})
	}
	senders.Wait()
	l.must(nil)
}

func (l *life) partitionOf(id actors.ActorID) uint64 {
	return ring.Partition(id.Kind, id.Key, uint32(l.site.deployed.partitions))
}

var openRuns = workflow.Filter{Statuses: []string{workflow.StatusRunning, workflow.StatusParked, workflow.StatusCompensating}}

// awaitRest waits for the work that has lost its caller. It approves orders in the caller's place.
func (l *life) awaitRest(c *client.Client) {
	l.await("alive: the end of all background work", func() error {
		open, err := l.approveOrders(c)
		visits, countErr := actors.Count(l.ctx, c, app.Visits, "")
		timers, timersErr := l.pendingTimers(c)
		status, statusErr := l.status()
		if err := errors.Join(err, countErr, timersErr, statusErr); err != nil {
			return err
		}
		if len(open) > 0 || visits > 0 || timers > 0 || status.SendsWaiting > 0 || status.WorksOpen > 0 {
			return fmt.Errorf("there are %d visits, %d timers, %d sends, %d tasks and the runs %v",
				visits, timers, status.SendsWaiting, status.WorksOpen, open)
		}
		return nil
	})
}

// approveOrders signals each open order, and returns the open runs of all workflows.
func (l *life) approveOrders(c *client.Client) (open []actors.ActorID, err error) {
	for kind, runs := range map[string]iter.Seq2[*runpb.Info, error]{
		app.Order.Kind():      app.Order.List(l.ctx, c, openRuns),
		app.Shipment.Kind():   app.Shipment.List(l.ctx, c, openRuns),
		app.Onboarding.Kind(): app.Onboarding.List(l.ctx, c, openRuns),
	} {
		for run, err := range runs {
			if err != nil {
				return nil, err
			}
			open = append(open, actors.ActorID{Kind: kind, Key: run.Id})
			if kind == app.Order.Kind() {
				_, _ = app.Approve.Call(l.ctx, c, run.Id, &pb.Job{}, actors.Idempotent(run.Id+"approve")) // the run may have ended
			}
		}
	}
	return open, nil
}

// pendingTimers counts the timers of the accounts in which an operation without a caller may have set one.
func (l *life) pendingTimers(c *client.Client) (count int, err error) {
	var accounts []actors.ActorID
	l.ledger.each(func(o *operation) {
		if o.feature == timerFeature && len(o.effects) > 0 && (o.ended.IsZero() || o.exposed) {
			accounts = append(accounts, o.effects[0].actor)
		}
	})
	for _, id := range accounts {
		state, err := c.ReadActor(l.ctx, id)
		if err != nil && actors.CodeOf(err) != actors.CodeNotFound {
			return 0, err
		}
		count += len(state.GetTimers())
	}
	return count, nil
}

// checkEvents checks that the subscription has delivered the event of each entry.
func (l *life) checkEvents() error {
	var problems []error
	l.ledger.each(func(o *operation) {
		for _, e := range o.effects {
			if e.eventLost == "" && l.lacksEvent(e) {
				problems = append(problems, fmt.Errorf("the event of %s is missing", e.place))
			}
		}
	})
	return summarize(problems)
}

func (l *life) lacksEvent(e *effect) bool {
	return !e.eventChecked && e.least > 0 && e.actor.Kind == app.Accounts && !l.events.has(e.place)
}

func (l *life) settleEvents() {
	l.ledger.each(func(o *operation) {
		for _, e := range o.effects {
			l.ledger.excuses.count(e.eventLost, l.lacksEvent(e))
			e.eventLost, e.eventChecked = "", true
		}
	})
}

// checkErased searches the files of all nodes and the newest backup. The mirrors equal the exports, which the ledger has checked.
func (l *life) checkErased() error {
	search := func(secrets ...string) ([]string, error) {
		files, err := l.filesWith(secrets...)
		copies, copiesErr := remains.Find(nil, l.site.path(checkBackup), secrets...)
		return append(files, copies...), errors.Join(err, copiesErr)
	}
	secrets := slices.Concat(l.secrets, l.forgotten)
	if len(secrets) == 0 {
		return nil
	}
	files, err := search(secrets...)
	if len(files) == 0 {
		return err
	}
	for _, secret := range secrets {
		if files, _ := search(secret); len(files) > 0 {
			return fmt.Errorf("%s is in %q", secret, files)
		}
	}
	return fmt.Errorf("an erased text was in %q", files)
}

// noteForgotten leaves this step's erasures by handlers to the next check, so that no step waits for a purge.
func (l *life) noteForgotten() {
	l.forgotten = nil
	l.ledger.each(func(o *operation) {
		if o.feature != forgetFeature || o.exposed || len(o.effects) == 0 {
			return
		}
		if profile := o.effects[0]; profile.most == 0 && strings.HasPrefix(profile.actor.Key, cohort(l.step)) {
			l.forgotten = append(l.forgotten, secretOf(o.id))
		}
	})
}

// filesWith returns the nodes' files that have one of the secrets.
func (l *life) filesWith(secrets ...string) (files []string, err error) {
	for _, node := range l.site.members {
		found, findErr := remains.Find(nil, l.site.dataOf(node), secrets...)
		files = append(files, found...)
		err = errors.Join(err, findErr)
	}
	return files, err
}

// deleteOldData deletes the actors of the previous step, so that the amount of data stays level.
func (l *life) deleteOldData(c *client.Client, exports map[string]table) {
	if l.step < 2 {
		return
	}
	prefix := cohort(l.step - 1)
	old := func(id actors.ActorID) bool { return strings.HasPrefix(id.Key, prefix) }
	var ids []actors.ActorID
	for kind, rows := range exports {
		for key := range rows.states() {
			ids = append(ids, actors.ActorID{Kind: kind, Key: key.actor})
		}
	}
	for _, kind := range []string{app.Onboarding.Kind(), app.Passports} {
		l.await("a list of the kind "+kind, func() error {
			for listed, err := range actors.List(l.ctx, c, kind, prefix) {
				if err != nil {
					return err
				}
				ids = append(ids, actors.ActorID{Kind: kind, Key: listed.GetKey()})
			}
			return nil
		})
	}
	ids = slices.DeleteFunc(ids, func(id actors.ActorID) bool { return !old(id) })
	l.await("the deletion of old data", func() error { return deleteAll(l.ctx, c, ids) })
	l.ledger.forget(old)
	l.events.forget(old)
}

func deleteAll(ctx context.Context, c *client.Client, ids []actors.ActorID) error {
	const parallel = 64
	for chunk := range slices.Chunk(ids, parallel) {
		errs := make([]error, len(chunk))
		var callers sync.WaitGroup
		for i, id := range chunk {
			callers.Go(func() {
				if id.Kind == app.Accounts {
					_, errs[i] = app.Close.Call(ctx, c, id.Key, &pb.Job{})
				} else if err := c.DeleteActor(ctx, id); actors.CodeOf(err) != actors.CodeNotFound {
					errs[i] = err
				}
			})
		}
		callers.Wait()
		if err := errors.Join(errs...); err != nil {
			return err
		}
	}
	return nil
}

// A report is the output of status.
type report struct {
	operator.ClusterStatus
	code int
}

func (l *life) status(flags ...string) (*report, error) {
	o := l.attempt(l.ctx, append([]string{"status", "-o", "json"}, flags...)...)
	r := &report{code: o.code}
	return r, o.decode(&r.ClusterStatus)
}

// awaitStatus waits until status meets a condition.
func (l *life) awaitStatus(what string, holds func(*report) bool) (last *report) {
	l.await("true: status shows "+what, func() (err error) {
		last, err = l.status()
		if err == nil && !holds(last) {
			err = fmt.Errorf("it says %s: %q, %q, %+v", last.Word, last.Reasons, last.Problems, last.Alerts)
		}
		return err
	})
	return last
}

// heal follows the advice of status until the cluster is HEALTHY and has no problem.
func (l *life) heal() {
	l.await("true: a HEALTHY cluster after all advice", func() error {
		for _, node := range l.site.members {
			if l.site.PID(node) == 0 {
				l.t.Fatalf("%s has stopped by itself; see its log", node)
			}
		}
		r, err := l.status()
		if err != nil {
			return err
		}
		l.followAdvice(r)
		members := len(l.site.members)
		moves := r.MovesUnderWay + r.MovesToCome + r.MovesProposed + len(r.Joining)
		r.Alerts = slices.DeleteFunc(r.Alerts, reportsIntendedFailures)
		if l.work != nil {
			// The workload can saturate a busy machine. The alert must still end when the workload pauses for the laws.
			r.Alerts = slices.DeleteFunc(r.Alerts, func(a apitypes.Alert) bool { return a.Name == "calls_slow" })
		}
		remarks := len(r.Problems) + len(r.Alerts) + len(r.OpenStates)
		if r.Word != apitypes.Healthy || r.Nodes != members || r.NodesUp != members || moves+remarks > 0 {
			return fmt.Errorf("%s: %s; %d moves; %q, %q, %+v, %+v",
				r.Word, r.Headline(), moves, r.Reasons, r.Problems, r.Alerts, r.OpenStates)
		}
		if r.code != 0 {
			l.t.Fatalf("true: status says HEALTHY, but exits with %d", r.code)
		}
		return nil
	})
	// The manual says to delete data that a node has set aside, once the node is healthy.
	retired, _ := filepath.Glob(filepath.Join(l.site.dataOf("*"), "retired-*"))
	for _, dir := range retired {
		l.must(os.RemoveAll(dir))
	}
}

// reportsIntendedFailures reports whether an alert names only the method that the workload makes fail.
func reportsIntendedFailures(a apitypes.Alert) bool {
	return a.Name == "turns_failing" && strings.Contains(a.Message, " of "+app.Echo.String()+" fail ")
}

func (l *life) followAdvice(r *report) {
	for _, state := range r.OpenStates {
		if slices.Contains([]string{apitypes.OpenPaused, apitypes.OpenDrained, apitypes.OpenQuarantined}, state.Kind) {
			l.follow(state.EndedBy[0])
		}
	}
	if r.MovesProposed > 0 && r.Approved == nil {
		if plan := strings.TrimSpace(l.try("rebalance", "plan", "-o", "name").stdout); plan != "" {
			l.try("rebalance", "apply", plan)
		}
	}
	// A report of crashes lasts until an orderly restart.
	for _, alert := range r.Alerts {
		for _, node := range l.site.members {
			if alert.Name == "node_crashed" && strings.Contains(alert.Message, node+" ") {
				l.restart(node)
				return
			}
		}
	}
}
