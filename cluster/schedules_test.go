package cluster

import (
	"errors"
	"fmt"
	"net/http"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/structpb"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/cluster/api"
	"github.com/ringmaster/ringmaster/internal/dev/testkit"
)

var (
	digestRun   = actors.NewInternalCommand[*wrapperspb.StringValue, *wrapperspb.StringValue]("digest", "Run")
	digestStart = actors.NewCommand[*wrapperspb.StringValue, *wrapperspb.StringValue]("digest", "Start")
	digestRuns  = actors.NewQuery[*wrapperspb.StringValue, *structpb.ListValue]("digest", "Runs")
)

// digestPeriod is the period of the schedules that run during a test.
const digestPeriod = 200 * time.Millisecond

// digest records the due time and the request of each run. Start sets a schedule by a first call.
func digest(options ...actors.Option) *actors.Behavior {
	type digestTx = *actors.Tx[*structpb.ListValue]
	return actors.Define("digest", append(options,
		actors.On(digestRun, func(tx digestTx, m *wrapperspb.StringValue) (*wrapperspb.StringValue, error) {
			tx.State.Values = append(tx.State.Values, structpb.NewStringValue(fmt.Sprint(tx.Due().UnixNano(), " ", m.GetValue())))
			return nil, nil
		}),
		actors.On(digestStart, func(tx digestTx, m *wrapperspb.StringValue) (*wrapperspb.StringValue, error) {
			digestRun.Schedule(tx, m, actors.Every(digestPeriod), actors.OnDowntime(actors.All), actors.Named("Run"))
			return nil, nil
		}),
		actors.Read(digestRuns, func(v actors.View[*structpb.ListValue], _ *wrapperspb.StringValue) (*structpb.ListValue, error) {
			return v.State, nil
		}),
	)...)
}

// digestEvery is a release that declares the schedule of digest/main, with its name as the request.
func digestEvery(period time.Duration, release string) *actors.Behavior {
	return digest(actors.Schedule(digestRun, "main", wrapperspb.String(release), actors.Every(period), actors.OnDowntime(actors.All)))
}

// awaitRuns waits until digest/main has run for the present with the last of some releases. It checks
// that it ran once for each period since its start, with these releases in this order.
func awaitRuns(t *testing.T, l *Local, releases ...string) {
	t.Helper()
	since := time.Now().UnixNano()
	waitFor(t, "a run of "+strings.Join(releases, ", then "), func() bool {
		runs, _ := digestRuns.Call(within(t, patience), l.Nodes()[0].Client(), "main", nil) // it is asked again
		var seen []string
		var last int64
		for i, run := range runs.GetValues() {
			var due int64
			var release string
			if _, err := fmt.Sscan(run.GetStringValue(), &due, &release); err != nil || (i > 0 && due != last+int64(digestPeriod)) {
				t.Fatalf("run %d is %v, %v after the one before: %v", i, run, time.Duration(due-last), err)
			}
			last = due
			if i == 0 || release != seen[len(seen)-1] {
				seen = append(seen, release)
			}
		}
		got := strings.Join(seen, " ")
		if want := strings.Join(releases, " "); !strings.HasPrefix(want, got) {
			t.Fatalf("the runs are of the releases %q, want %q", got, want)
		}
		return len(seen) == len(releases) && last > since
	})
}

// deployTo restarts nodes with another program, one after the other.
func deployTo(t *testing.T, l *Local, b *actors.Behavior, names ...string) {
	t.Helper()
	for _, name := range names {
		l.setBehaviors(name, b)
		if err := errors.Join(l.Stop(t.Context(), name), l.Restart(t.Context(), name)); err != nil {
			t.Fatal(err)
		}
		ready(t, l)
	}
}

// digestTimers is the response that lists the timers of digest/main.
func digestTimers(t *testing.T, l *Local) string {
	t.Helper()
	return httpText(t, http.MethodGet, l.Nodes()[0], "/v1/actors/digest/main")
}

// A declared schedule runs once for each period through crashes, a restart of all nodes, a rolling
// upgrade and its rollback, until a release removes it.
func TestDeclaredSchedule(t *testing.T) {
	testkit.Slow(t)
	inVirtualTime(t, testDeclaredSchedule)
}

func testDeclaredSchedule(t *testing.T) {
	cfg := testConfig(t)
	cfg.Dir = t.TempDir()
	cfg.Behaviors = []*actors.Behavior{digestEvery(digestPeriod, "old")}
	l := startLocal(t, 3, cfg)
	awaitRuns(t, l, "old")
	if _, err := digestRun.Call(within(t, patience), l.Node("n1").Client(), "main", nil); actors.CodeOf(err) != actors.CodeInvalid {
		t.Errorf("a client ran the schedule's command: %v", err)
	}
	for _, names := range [][]string{{"n1"}, {"n2"}, {"n3"}, l.Names()} {
		err := l.Kill(names...)
		if len(names) == 1 {
			awaitRuns(t, l, "old")
		}
		for _, name := range names {
			err = errors.Join(err, l.Restart(t.Context(), name))
		}
		if err != nil {
			t.Fatal(err)
		}
		ready(t, l)
	}
	deployTo(t, l, digestEvery(digestPeriod, "new"), "n1", "n2")
	awaitRuns(t, l, "old")
	deployTo(t, l, digestEvery(digestPeriod, "new"), "n3")
	awaitRuns(t, l, "old", "new")
	deployTo(t, l, digestEvery(digestPeriod, "old"), l.Names()...)
	awaitRuns(t, l, "old", "new", "old")
	deployTo(t, l, digest(), l.Names()...)
	waitFor(t, "the schedule to end", func() bool { return strings.Contains(digestTimers(t, l), `"timers":[]`) })
}

// A declared schedule waits for the upgrade to be finalized. Then it takes the place of the timer
// that a first call had set.
func TestDeclaredScheduleSucceedsTimer(t *testing.T) {
	testkit.Slow(t)
	inVirtualTime(t, testDeclaredScheduleSucceedsTimer)
}

func testDeclaredScheduleSucceedsTimer(t *testing.T) {
	cfg := testConfig(t)
	cfg.Dir = t.TempDir()
	cfg.Behaviors = []*actors.Behavior{digest()}
	cfg.level = new(uint32(ring.Level2))
	l := startLocal(t, 1, cfg)
	if _, err := digestStart.Call(within(t, patience), l.Node("n1").Client(), "main", wrapperspb.String("called")); err != nil {
		t.Fatal(err)
	}
	l.setLevel("n1", nil)
	deployTo(t, l, digestEvery(digestPeriod, "declared"), "n1")
	awaitRuns(t, l, "called")
	if got := digestTimers(t, l); strings.Contains(got, "~declared") {
		t.Errorf("before the upgrade is finalized: %s", got)
	}
	waitFor(t, "level 3", func() bool {
		httpText(t, http.MethodPost, l.Node("n1"), api.FinalizePath)
		return ring.Allows(newest(l.Nodes()), ring.Level3)
	})
	awaitRuns(t, l, "called", "declared")
	waitFor(t, "the change in the actor's history", func() bool {
		return strings.Contains(httpText(t, http.MethodGet, l.Node("n1"), "/v1/actors/digest/main/history?limit=100"), `"cause":"release"`)
	})
}

// A new cluster takes a backup as long as none of its schedules has run, and continues the backup's.
func TestRestoreWithDeclaredSchedules(t *testing.T) {
	testkit.Slow(t)
	inVirtualTime(t, testRestoreWithDeclaredSchedules)
}

func testRestoreWithDeclaredSchedules(t *testing.T) {
	start := func(b *actors.Behavior, awaitRestore bool) *Local {
		cfg := testConfig(t)
		cfg.Behaviors, cfg.AwaitRestore = []*actors.Behavior{b}, awaitRestore
		return startLocal(t, 1, cfg)
	}
	backUp := func(l *Local) string {
		path := filepath.Join(t.TempDir(), "backup")
		if _, err := operatorOf(t, l).Backup(t.Context(), BackupConfig{Path: path}); err != nil {
			t.Fatal(err)
		}
		verified(t, path)
		return path
	}
	restore := func(l *Local, path string) error {
		_, err := operatorOf(t, l).Restore(t.Context(), RestoreConfig{Path: path})
		return err
	}

	original := start(digestEvery(digestPeriod, "original"), false)
	awaitRuns(t, original, "original")
	path := backUp(original)
	hasRun := start(digestEvery(digestPeriod, "copy"), false)
	awaitRuns(t, hasRun, "copy")
	if err := restore(hasRun, path); err == nil || !strings.Contains(err.Error(), "--await-restore") {
		t.Errorf("restore after a run: got %v, want the advice", err)
	}
	waiting := start(digestEvery(digestPeriod, "copy"), true)
	waitFor(t, "the alert", func() bool { return reportsAlert(t, waiting.Node("n1"), "awaiting_restore") })
	if err := restore(waiting, path); err != nil {
		t.Fatal(err)
	}
	awaitRuns(t, waiting, "original", "copy")
	if reportsAlert(t, waiting.Node("n1"), "awaiting_restore") || reportsAlert(t, original.Node("n1"), "awaiting_restore") {
		t.Error("a cluster that waits for no restore has the alert")
	}

	daily := func() *Local {
		l := start(digestEvery(24*time.Hour, "daily"), false)
		waitFor(t, "the schedule to start", func() bool { return strings.Contains(digestTimers(t, l), "~declared/Run") })
		return l
	}
	original = daily()
	restored := daily()
	if err := restore(restored, backUp(original)); err != nil {
		t.Fatal(err)
	}
	got := digestTimers(t, restored)
	if want := digestTimers(t, original); got != want {
		t.Errorf("after the restore: %s; want %s", got, want)
	}
	backUp(restored) // its verification finds what is left of the first timer
}

// Nodes announce their schedules when a link connects, in a message of limited size.
func TestTooManyDeclaredSchedules(t *testing.T) {
	var schedules []actors.Option
	for i := range 1000 {
		schedules = append(schedules, actors.Schedule(digestRun, fmt.Sprint("tenant-", i), nil, actors.Every(time.Hour)))
	}
	if _, err := (Config{Behaviors: []*actors.Behavior{digest(schedules[:500:500]...)}}).WithDefaults(); err != nil {
		t.Error(err)
	}
	if _, err := (Config{Behaviors: []*actors.Behavior{digest(schedules...)}}).WithDefaults(); err == nil ||
		!strings.Contains(err.Error(), "1000 schedules") {
		t.Errorf("got %v, want an error about the schedules", err)
	}
}
