package cluster

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"connectrpc.com/connect"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/cluster/api"
	"github.com/ringmaster/ringmaster/cluster/client"
	"github.com/ringmaster/ringmaster/cluster/storage"
	"github.com/ringmaster/ringmaster/examples/users/userspb"
	"github.com/ringmaster/ringmaster/internal/dev/testkit"
	"github.com/ringmaster/ringmaster/internal/sched"
	"github.com/ringmaster/ringmaster/messages"
)

func setProfile(kind string) actors.Command[*userspb.User, *userspb.Empty] {
	return actors.NewCommand[*userspb.User, *userspb.Empty](kind, "Set")
}

// profile is a behavior whose state is its last request.
func profile(kind string, indexes ...actors.Option) *actors.Behavior {
	return actors.Define(kind,
		append(indexes, actors.On(setProfile(kind), func(tx *actors.Tx[*userspb.User], m *userspb.User) (*userspb.Empty, error) {
			tx.State = m
			return nil, nil
		}))...)
}

// profiles is a cluster, and the ages that its actors should have.
type profiles struct {
	*Local
	t      *testing.T
	dir    string
	client *client.Client
	ages   map[string]int
}

func startProfiles(t *testing.T, nodes int, indexes ...actors.Option) *profiles {
	t.Helper()
	return startProfilesWith(t, testConfig(t), nodes, indexes...)
}

func startProfilesWith(t *testing.T, cfg Config, nodes int, indexes ...actors.Option) *profiles {
	t.Helper()
	cfg.Dir = t.TempDir()
	cfg.Partitions = 6
	cfg.Behaviors = []*actors.Behavior{profile("profile", indexes...)}
	// Builds take several steps, and nodes that were down need snapshots.
	cfg.ReplicaLimits.ScanRows, cfg.ReplicaLimits.UnusedIndexTicks = 32, 20
	cfg.ReplicaLimits.LogBytes, cfg.ReplicaLimits.LogBytesMax, cfg.ReplicaLimits.FlushBytes = 200, 400, 200
	p := &profiles{Local: startLocal(t, nodes, cfg), t: t, dir: cfg.Dir, ages: map[string]int{}}
	var err error
	p.client, err = client.Dial(within(t, patience), p.Addrs())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(p.client.Close)
	return p
}

// change gives every actor another age.
func (p *profiles) change() {
	p.t.Helper()
	for i := range 40 {
		key := fmt.Sprintf("p%d", i)
		p.ages[key] = (p.ages[key] + 1 + i%19) % 20
		if _, err := setProfile("profile").Call(within(p.t, patience), p.client, key, &userspb.User{Age: int32(p.ages[key])}); err != nil {
			p.t.Fatal(err)
		}
	}
}

// lookup reads all pages of a lookup. It may fail, but a wrong answer ends the test.
func (p *profiles) lookup() error {
	p.t.Helper()
	var got []string
	for q := (actors.ListQuery{Kind: "profile", Where: "age >= 5", Limit: 7}); ; {
		page, err := p.client.ListActors(within(p.t, patience), q)
		if err != nil {
			return err
		}
		for _, a := range page.Actors {
			got = append(got, a.GetKey())
		}
		q.After = page.Next
		if q.After == "" {
			break
		}
	}
	want := slices.SortedFunc(maps.Keys(p.ages), func(a, b string) int { return cmp.Or(p.ages[a]-p.ages[b], cmp.Compare(a, b)) })
	want = slices.DeleteFunc(want, func(key string) bool { return p.ages[key] < 5 })
	if !slices.Equal(got, want) {
		p.t.Fatalf("found %v, want %v", got, want)
	}
	return nil
}

// await waits until the kind has just one index, and that answers.
func (p *profiles) await(name string) {
	p.t.Helper()
	waitFor(p.t, "the index on "+name, func() bool {
		list, err := p.client.Indexes(within(p.t, patience), "profile")
		return p.lookup() == nil && err == nil && len(list) == 1 && list[0].Name == name && list[0].State == "ready"
	})
}

// deploy restarts one node at a time with other indexes, between changes and lookups.
func (p *profiles) deploy(indexes ...actors.Option) {
	p.t.Helper()
	for _, name := range p.Names() {
		if err := p.Stop(within(p.t, patience), name); err != nil {
			p.t.Fatal(err)
		}
		p.change()
		p.setBehaviors(name, profile("profile", indexes...))
		if err := p.Restart(p.t.Context(), name); err != nil {
			p.t.Fatal(err)
		}
		ready(p.t, p.Local)
		p.t.Logf("lookup after the restart of %s: %v", name, p.lookup())
	}
}

// audit kills the nodes and returns the violations on their disks.
func (p *profiles) audit() (dirs, violations []string) {
	p.t.Helper()
	if err := p.Kill(); err != nil {
		p.t.Fatal(err)
	}
	for _, name := range p.Names() {
		dirs = append(dirs, filepath.Join(p.dir, name))
	}
	report, err := Audit(dirs, nil)
	if err != nil {
		p.t.Fatal(err)
	}
	return dirs, report.Violations
}

func TestRollingUpgradesAddAndChangeAnIndex(t *testing.T) {
	testkit.Slow(t)
	inVirtualTime(t, testRollingUpgradesAddAndChangeAnIndex)
}

func testRollingUpgradesAddAndChangeAnIndex(t *testing.T) {
	p := startProfiles(t, 3)
	p.change()
	if err := p.lookup(); actors.CodeOf(err) != actors.CodeNotFound {
		t.Errorf("a lookup without an index: %v", err)
	}
	p.deploy(actors.Index("age"))
	p.await("age")
	p.deploy(actors.Index("age", "country"))
	p.await("age,country")
	if _, violations := p.audit(); len(violations) > 0 {
		t.Error(violations)
	}
}

// Programs of the first level could not read index changes.
func TestIndexWaitsForFinalizedUpgrade(t *testing.T) {
	inVirtualTime(t, testIndexWaitsForFinalizedUpgrade)
}

func testIndexWaitsForFinalizedUpgrade(t *testing.T) {
	cfg := testConfig(t)
	cfg.level = new(uint32(ring.FirstLevel))
	p := startProfilesWith(t, cfg, 1, actors.Index("age"))
	p.change()
	if err := p.lookup(); err == nil || !strings.Contains(err.Error(), "upgrade finalize") {
		t.Fatalf("a lookup before the upgrade: %v", err)
	}
	p.setLevel("n1", nil)
	if err := errors.Join(p.Kill(), p.Restart(t.Context(), "n1")); err != nil {
		t.Fatal(err)
	}
	web := &http.Client{Transport: &http.Transport{DialContext: sched.Dial, DisableKeepAlives: true}}
	waitFor(t, "the upgrade to be finalized", func() bool {
		request, _ := http.NewRequestWithContext(within(t, patience), http.MethodPost, "http://"+p.Addrs()[0]+api.FinalizePath, http.NoBody)
		response, err := web.Do(request)
		return err == nil && response.Body.Close() == nil && ring.Allows(newest(p.Nodes()), ring.Level2)
	})
	p.await("age")
}

func TestBackupAndAuditIncludeIndexes(t *testing.T) {
	testkit.Slow(t)
	inVirtualTime(t, testBackupAndAuditIncludeIndexes)
}

func testBackupAndAuditIncludeIndexes(t *testing.T) {
	p := startProfiles(t, 1, actors.Index("age"))
	p.change()
	p.await("age")
	path := filepath.Join(t.TempDir(), "backup")
	if _, err := operatorOf(t, p.Local).Backup(t.Context(), BackupConfig{Path: path}); err != nil {
		t.Fatal(err)
	}
	verified(t, path)
	for name, declared := range map[string]actors.Option{"age": actors.Index("age"), "age,visits": actors.Index("age", "visits")} {
		to := startProfiles(t, 1, declared)
		to.await(name)
		if _, err := operatorOf(t, to.Local).Restore(t.Context(), RestoreConfig{Path: path}); err != nil {
			t.Fatal(err)
		}
		to.ages = maps.Clone(p.ages)
		to.await(name)
		to.change()
		to.await(name)
	}
	// Rows are written without an fsync: after a kill, only the log might have the entries.
	if err := p.Stop(within(t, patience), "n1"); err != nil {
		t.Fatal(err)
	}
	dirs, violations := p.audit()
	if len(violations) > 0 {
		t.Fatal(violations)
	}
	(&disks{t, dirs}).corrupt(0, func(s *storage.Store) (ops []rows.Op) {
		partitionRows(t, s, 1, 'x', func(key, _ []byte) bool {
			ops = append(ops, rows.Op{Kind: rows.Delete, Key: key})
			return false
		})
		return ops
	})
	if report, err := Audit(dirs, nil); err != nil || !strings.Contains(fmt.Sprint(report.Violations), "the index on age") {
		t.Errorf("the audit misses a lost entry: %+v, %v", report, err)
	}
}

func TestFindOverGRPC(t *testing.T) {
	inVirtualTime(t, testFindOverGRPC)
}

func testFindOverGRPC(t *testing.T) {
	p := startProfiles(t, 1, actors.Index("age"))
	p.change()
	p.await("age")
	transport := &http.Transport{DialContext: sched.Dial, Protocols: new(http.Protocols)}
	transport.Protocols.SetUnencryptedHTTP2(true)
	defer transport.CloseIdleConnections()
	find := connect.NewClient[messages.FindRequest, messages.FindResponse](
		&http.Client{Transport: transport}, "http://"+p.Addrs()[0]+"/ringmaster.ActorService/Find", connect.WithGRPC())
	request := &messages.FindRequest{Kind: "profile", Where: "age = 1", Count: true, MaxLagMs: uint32(time.Minute.Milliseconds())}
	if got, err := find.CallUnary(within(t, patience), connect.NewRequest(request)); err != nil ||
		got.Msg.GetCount() != 3 || got.Msg.GetMaxAgeMs() == 0 {
		t.Errorf("got %v, %v; want 3 actors and an age", got, err)
	}
	if _, err := find.CallUnary(within(t, patience),
		connect.NewRequest(&messages.FindRequest{Kind: "profile"})); connect.CodeOf(err) != connect.CodeInvalidArgument {
		t.Errorf("without a filter: %v", err)
	}
}
