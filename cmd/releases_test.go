package cmd_test

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/workflow"
	"github.com/ringmaster/ringmaster/cluster"
	"github.com/ringmaster/ringmaster/cluster/sim"
	"github.com/ringmaster/ringmaster/cmd"
	"github.com/ringmaster/ringmaster/internal/dev/testkit"
)

var earn = actors.NewCommand[*wrapperspb.Int64Value, *wrapperspb.Int64Value]("points", "Earn")

// points has a bad release, which doubles 13 points, forgets 7, emits an event for 9, sets a timer for 11, and panics for none or fewer.
func points(bad bool, options ...actors.Option) *actors.Behavior {
	return actors.Define("points", append(options,
		actors.On(earn, func(tx *actors.Tx[*wrapperspb.Int64Value], m *wrapperspb.Int64Value) (*wrapperspb.Int64Value, error) {
			if bad && m.GetValue() <= 0 {
				panic(fmt.Sprint("no points: ", m.GetValue()))
			}
			if m.GetValue() == 11 {
				if bad {
					earn.Schedule(tx, m, actors.In(time.Hour))
				}
				return nil, nil
			}
			if m.GetValue() == 9 {
				if bad {
					tx.Emit(m)
				}
				return nil, nil
			}
			if bad && m.GetValue() == 13 {
				m.Value *= 2
			}
			if !bad || m.GetValue() != 7 {
				tx.State.Value += m.GetValue()
			}
			return nil, nil
		}))...)
}

func openPoints(t *testing.T, dir, release string, b *actors.Behavior) *invoiceShop {
	return openShop(t, 1, cluster.Config{Dir: dir, Partitions: 2, Release: release, Behaviors: []*actors.Behavior{b}})
}

// expectOf is expect for the program with a behavior.
func (s *invoiceShop) expectOf(b *actors.Behavior, command string, code int, pattern string) string {
	s.t.Helper()
	var out, said bytes.Buffer
	got := cmd.Run(s.t.Context(), append(strings.Fields(command), "--addr", s.addrs), cmd.Streams{Out: &out, Err: &said}, b)
	all := said.String() + out.String()
	if got != code || !regexp.MustCompile("(?s)"+pattern).MatchString(all) {
		s.t.Fatalf("%s: exit code %d, want %d and %q:\n%s", command, got, code, pattern, all)
	}
	return all
}

// keepCalling repeats a call until stop, or until the test ends.
func (s *invoiceShop) keepCalling(call func(ctx context.Context, c actors.Client, i int64)) (stop func()) {
	var calling sync.WaitGroup
	ctx, stop := context.WithCancel(s.t.Context())
	s.t.Cleanup(calling.Wait)
	calling.Go(func() {
		for i := int64(0); ctx.Err() == nil; i++ {
			call(ctx, s.local.Nodes()[0].Client(), i)
		}
	})
	return stop
}

func TestParkingARunIsAFailure(t *testing.T) {
	testkit.Slow(t)
	t.Parallel()
	job := workflow.New[*wrapperspb.Int64Value, *wrapperspb.Int64Value]("job")
	parking := func(remainder int64) *actors.Behavior {
		return workflow.Define(job, func(_ *workflow.Run, m *wrapperspb.Int64Value) (*wrapperspb.Int64Value, error) {
			if m.GetValue()%2 == remainder {
				panic("unlucky")
			}
			return m, nil
		})
	}
	s := openPoints(t, "", "v1", parking(0))
	s.keepCalling(func(ctx context.Context, c actors.Client, i int64) {
		job.Start(ctx, c, fmt.Sprint(i), wrapperspb.Int64(i))
	})
	const rehearse = "rehearse --live --duration 5m --share 1 --limit 100"
	s.expectOf(parking(-1), rehearse, 0, "turn/job/Start/fixed.*PASSED")
	s.expectOf(parking(1), rehearse, 8, "turn/job/Start/fails.*the run is parked: .*unlucky.*FAILED  1 problem")
	s.expect("releases", 0, `^job.Start +[\d ]+ +[45]\d(\.\d)?% `)
}

func TestSampledTurnsAreSavedAndReplayed(t *testing.T) {
	testkit.Slow(t)
	t.Parallel()
	dir := t.TempDir()
	bad := points(true)
	fixed := points(false)
	s := openPoints(t, dir, "v2", bad)
	key := filepath.Join(s.location, "key")
	all := filepath.Join(s.location, "all")
	one := filepath.Join(s.location, "one")
	if code := cmd.Run(t.Context(), []string{"backup", "keygen", key}, cmd.Streams{Out: t.Output(), Err: t.Output()}); code != 0 {
		t.Fatal("no key")
	}
	s.expectOf(fixed, "rehearse --live --duration 100ms", 9, "INCOMPLETE  no turn was sampled.*never seen +points")
	s.expectOf(fixed, "rehearse --live --save "+all, 2, "needs --recipient")

	stop := s.keepCalling(func(ctx context.Context, c actors.Client, i int64) {
		earn.Call(ctx, c, fmt.Sprint("private", i), wrapperspb.Int64(i%3*13))
	})
	save := " --recipients-file " + key + ".pub --save "
	report := s.expectOf(fixed, "rehearse --live --duration 5m --limit 12"+save+all, 8, "state.value: 26 -> 13.*compared with  v2")
	stop()
	replay := "rehearse --identity-file " + key + " --replay " + all
	s.expectOf(fixed, replay+" --accept turn/points/Earn/state", 0, "PASSED  1 accepted problem, 1 note")
	s.expectOf(fixed, "rehearse --replay "+all, 7, "--identity-file")
	failed := regexp.MustCompile(`(?s)Earn/fixed.*?turn (\d+)`).FindStringSubmatch(report)[1]
	s.expectOf(bad, replay+" --turn "+failed+save+one, 0, "releases_test.go.*already failing")
	if got := sim.ReplayTurns(t, one, key, bad); len(got) != 1 || !strings.Contains(fmt.Sprint(got[0].Err), "no points") {
		t.Errorf("the bad release: %+v", got)
	}
	if got := sim.ReplayTurns(t, one, key, fixed); got[0].Err != nil || got[0].State == nil {
		t.Errorf("the fixed release: %+v", got)
	}

	if log, err := os.ReadFile(filepath.Join(dir, "n1", "audit.log")); !bytes.Contains(log, []byte("sample turns")) {
		t.Errorf("the audit log has %q, %v", log, err)
	}
	content, err := os.ReadFile(all)
	if err != nil || bytes.Contains(content, []byte("private")) {
		t.Fatalf("the file is missing or not encrypted: %v", err)
	}
	if err := os.Truncate(all, int64(len(content)-1)); err != nil {
		t.Fatal(err)
	}
	s.expectOf(fixed, replay, 1, "truncated or damaged")
}

func TestUndoByRelease(t *testing.T) {
	testkit.Slow(t)
	t.Parallel()
	dir := t.TempDir()
	fixed := points(false)
	s := openPoints(t, dir, "v1", fixed)
	deploy := func(release string, b *actors.Behavior) {
		if err := s.local.Stop(t.Context()); err != nil {
			t.Fatal(err)
		}
		s = openPoints(t, dir, release, b)
	}
	s.expect(`call points/early Earn 1`, 0)
	s.expect("backup create "+filepath.Join(t.TempDir(), "b"), 0, `^release v1$`)
	s.archive()
	s.expect(`call points/old Earn 13`, 0)
	deploy("v2", points(true, actors.KeepInputs()))
	s.expect(`call points/wrong Earn 5`, 0)
	s.expect(`call points/wrong Earn 13`, 0)
	s.expect(`call points/right Earn 5`, 0)
	s.expect(`call points/right Earn 7`, 0)
	s.expect(`call points/noisy Earn 9`, 0)
	s.expect(`call points/noisy Earn 11`, 0)
	s.expect(`call points/secret Earn 13`, 0)
	s.expect(`actor delete points/early --yes`, 0)
	deploy("v3", points(false, actors.KeepInputs()))
	s.expect(`call points/new Earn 13`, 0)
	s.expect(`call points/debtor Earn "-4711"`, 0)

	s.expect("releases v1 v2", 0, `^v3 .* n1 `, `^points.Earn +2 -> 7 `)
	s.expect("members", 0, ` v3$`)
	s.await("the event", func() bool { return strings.Contains(s.expect("events", 0), "n1 runs release v3 instead of") })
	s.expect("actor history points/wrong", 0, `Earn .* v2\n.*Earn .* v2$`)
	const undoDebt = "actor undo points/debtor --release v3 --if-different"
	s.expectOf(points(true), undoDebt, 9, "cannot compare 1 turn.*no points: -4711")
	s.expect(`actor erase points/secret --yes`, 0)
	s.expect(`actor erase points/debtor --yes`, 0)
	if said := s.expectOf(points(true), undoDebt, 5, "found no change"); strings.Contains(said, "no points") {
		t.Errorf("the output has the data of an erased actor:\n%s", said)
	}
	s.expectOf(fixed, "actor undo points --release v1 --if-different --yes", 9, "cannot compare 1 turn.*actors.KeepInputs")
	undo := "actor undo points --until latest --release "
	s.expect(undo+"V2 --yes", 5, `\[v1, v2, v3\]`)
	s.expect(undo+"v2 --if-different", 2, "use the fixed program")
	s.expect(undo+"v2 --dry-run", 0, "points/right", "points/wrong", ": would delete 3, .*; nothing")
	s.expectOf(points(true), undo+"v2 --if-different --yes", 5, "would store the same data")
	s.expectOf(fixed, "actor undo points/noisy --until latest --release v2 --if-different", 5,
		"2 turns would differ only in replies or effects.*stored no wrong data.*"+
			"of points/noisy .*had other replies or effects.*events.*timers")
	listed := s.expectOf(fixed, undo+"v2 --if-different --dry-run -o json", 0,
		`"points/wrong".*"request":"13","detail":"stored other data","changes":\[{"path":"state.value","before":"31","after":"18"}.*`+
			`"points/right".*"request":"7","detail":"stored nothing"`)
	if strings.Contains(listed, `"points/secret","method"`) {
		t.Errorf("the list has the request of an erased actor:\n%s", listed)
	}
	s.expectOf(fixed, undo+"v2 --if-different --yes", 0, "1 turn stored nothing.*points/wrong.*31 -> 5.*: replaced 1, left out 1\n")
	s.expect("actor history points/old --since 1h", 0, `Earn .* v1$`)
}

func TestUndoRefusesANameWithTwoBuilds(t *testing.T) {
	testkit.Slow(t)
	t.Parallel()
	dir := t.TempDir()
	s := openPoints(t, dir, "v1", points(false))
	s.archive()
	s.expect(`call points/right Earn 13`, 0)
	if err := s.local.Stop(t.Context()); err != nil {
		t.Fatal(err)
	}
	// The test has only one executable.
	const otherBuild = `{"deploys":[{"time":"2020-01-01T00:00:00Z","release":"v1","checksum":"good"}]}`
	if err := os.WriteFile(filepath.Join(dir, "n1", "activity.json"), []byte(otherBuild), 0o600); err != nil {
		t.Fatal(err)
	}
	s = openPoints(t, dir, "v1", points(true))
	s.expect(`call points/wrong Earn 13`, 0)
	const undo = "actor undo points --release v1 --yes "
	advice := s.expect(undo, cmd.ExitCheck, "2 different builds ran as release v1")
	s.expect(undo+"--approximate --dry-run", 0, ": would delete 2;")
	s.expect(undo+regexp.MustCompile(`--since \S+ --until now`).FindString(advice), 0, "^deleted points/wrong", ": deleted 1$")
}
