package life

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"google.golang.org/protobuf/encoding/protojson"

	"github.com/ringmaster/ringmaster/cmd"
	"github.com/ringmaster/ringmaster/internal/dev/life/app"
	pb "github.com/ringmaster/ringmaster/internal/dev/life/app/lifepb"
)

// This file has the actions that change the program.

// redeploy changes what nodes get at their next start.
func (l *life) redeploy(change func(*deployment)) {
	d := l.site.deployed
	change(&d)
	l.note("deploy %+v", d)
	l.must(l.site.deploy(d))
}

// rollOut restarts all nodes with a change.
func (l *life) rollOut(change func(*deployment)) {
	l.redeploy(change)
	l.restart(l.site.members...)
}

func (l *life) tryUpgrade() {
	node := l.anyMember()
	l.redeploy(func(d *deployment) { d.program = l.current })
	l.rehearseLive()
	l.restart(node)
	l.letWork(2)
	l.redeploy(func(d *deployment) { d.program = l.released })
	l.restart(node)
}

// upgrade finalizes the upgrade. Half of all stories then restore a backup of the old release, or of mixed releases.
func (l *life) upgrade() {
	backUpAfter := l.random.IntN(4) // upgraded nodes
	restore := func() {}
	for upgraded, node := range l.site.members {
		if upgraded == backUpAfter && upgraded < 2 {
			restore = l.backUpForRestore()
		}
		l.redeploy(func(d *deployment) { d.program = l.current })
		l.restart(node)
		l.alongside(wideFeature, payWide) // with each mix of old and new masters
	}
	if l.raisesLevel() {
		l.checkUpgradeAdvice()
	}
	l.finalize()
	if o := l.try("doctor"); strings.Contains(o.stdout, "upgrade: ") {
		l.t.Fatalf("true: the upgrade is finalized, but %s", o)
	}
	restore()
}

// raisesLevel reports whether the nodes' program has a higher feature level than the cluster.
func (l *life) raisesLevel() bool {
	var upgrade struct {
		Level  uint32
		Newest uint32 `json:"newest_level"`
	}
	l.read(&upgrade, "upgrade", "status")
	return upgrade.Level < upgrade.Newest
}

// checkUpgradeAdvice checks that doctor names the operator, who has made backups, but not the nodes, which have a schedule.
func (l *life) checkUpgradeAdvice() {
	l.await("true: doctor's advice for the upgrade", func() error {
		o := l.attempt(l.ctx, "doctor", "-o", "json")
		if !strings.Contains(o.stdout, `recently done by admin at 127.0.0.1"`) {
			return errors.New(o.stdout)
		}
		return nil
	})
}

func (l *life) finalize() {
	l.insist("upgrade", "finalize", "--yes")
	l.await("the newest feature level", func() error {
		var upgrade struct{ State string }
		l.read(&upgrade, "upgrade", "status")
		if upgrade.State != "none" {
			return errors.New("the upgrade is " + upgrade.State)
		}
		return nil
	})
}

// deployNext adds or drops an index, and starts new runs with the other version.
func (l *life) deployNext() {
	l.rollOut(func(d *deployment) {
		d.release.Number++
		d.manualMoves = false
	})
}

// rename deploys a release without the commands that subscriptions and watches have stored. Messages fail until each
// follower subscribes again.
func (l *life) rename() {
	l.rollOut(func(d *deployment) { d.release.Renamed = !d.release.Renamed })
	l.inParallel(bulletinFeature, topics, publish)
	l.awaitOutput(app.Peers+"/", "failing")
	l.eachFollower("new commands", setUp)
}

// rollBack deploys a broken release, finds its symptoms, and returns to the previous one.
func (l *life) rollBack() {
	good := l.site.deployed.release
	l.rollOut(func(d *deployment) {
		d.release.Number++
		d.release.Broken = true
	})
	l.awaitOutput("account/", "failing")
	l.awaitOutput("order/", "workflow", "list", "order", "--status", "parked", "-o", "name")
	l.rollOut(func(d *deployment) { d.release = good })
	l.insist("failing", "retry", "--all")
	l.insist("workflow", "retry", "order", "--parked")
}

// rehearseLive runs the workload's turns again with the same program. Each must have the same result.
func (l *life) rehearseLive() {
	const turnsPerCaller = 50_000
	defer l.addCallers(*sampled / turnsPerCaller)()
	byMethod := map[string]int{}
	for left := *sampled; left > 0; {
		var report struct {
			Turns, Different, Incomparable int
			Methods                        map[string]struct{ Turns int }
		}
		l.read(&report, "rehearse", "--live", "--share", "1", "--duration", "2m", "--limit", strconv.Itoa(left))
		if report.Different+report.Incomparable > 0 {
			l.t.Fatalf("true: the rehearsal of the same program reports %+v", report)
		}
		left -= report.Turns
		for name, m := range report.Methods {
			byMethod[name] += m.Turns
		}
	}
	l.t.Logf("%d turns had the same results: %v", *sampled, byMethod)
}

// addCallers adds callers without pauses to the features that cause most turns. Their operations end before stop returns.
func (l *life) addCallers(each int) (stop func()) {
	busy := []string{transactionFeature, localFeature, timerFeature, "send with a reply", "ask and derived value", "workflow"}
	work := l.work
	var stopped atomic.Bool
	var callers sync.WaitGroup
	for _, f := range slices.Repeat(features, each) {
		if !slices.Contains(busy, f.name) {
			continue
		}
		random := rand.New(rand.NewPCG(l.random.Uint64(), 0))
		callers.Go(func() {
			for !stopped.Load() {
				if work.use(l.ctx, f, random) != nil {
					return
				}
			}
		})
	}
	return func() {
		stopped.Store(true)
		callers.Wait()
	}
}

// undoRelease asks for the wrong turns of a correct release. The archive must have its turns, and none may be undone.
func (l *life) undoRelease() {
	name := "step-" + strconv.Itoa(l.step)
	since := time.Now()
	l.rollOut(func(d *deployment) { d.name = name })
	l.letWork(2)
	l.awaitOutput(name, "releases", "-o", "name")
	o := l.try(l.archive.withKeys("actor", "undo", app.Accounts, "--release", name, "--if-different", "--yes",
		"--since", since.Format(time.RFC3339Nano))...)
	if o.code != cmd.ExitNotFound || !strings.Contains(o.stderr, "would store the same data") || strings.Contains(o.stderr, "lacks") {
		l.t.Fatalf("true: %s", o)
	}
}

// awaitOutput repeats a command until it prints a text.
func (l *life) awaitOutput(text string, args ...string) {
	l.await(fmt.Sprintf("true: the output %q", text), func() error {
		if o := l.attempt(l.ctx, args...); !strings.Contains(o.stdout, text) {
			return fmt.Errorf("%s", o)
		}
		return nil
	})
}

// migrate raises the version of profiles, and stores their upgrade.
func (l *life) migrate() {
	l.rollOut(func(d *deployment) { d.release.Schema++ })
	l.insist("actor", "upgrade", app.Profiles, "--yes")
	profiles, err := l.export(app.Profiles)
	problems := []error{err}
	for key, value := range profiles.states() {
		note := &pb.Note{}
		problems = append(problems, protojson.Unmarshal([]byte(value), note))
		if want := l.site.deployed.release.Schema; note.Schema != want {
			problems = append(problems, fmt.Errorf("once: the profile %s was upgraded to %d, want %d", key.actor, note.Schema, want))
		}
	}
	l.must(summarize(slices.DeleteFunc(problems, func(err error) bool { return err == nil })))
}
