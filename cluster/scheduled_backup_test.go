package cluster

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/cluster/api"
	"github.com/ringmaster/ringmaster/internal/backups"
	"github.com/ringmaster/ringmaster/internal/dev/s3test"
	"github.com/ringmaster/ringmaster/internal/dev/testkit"
)

// yearly leaves the time of backups to the test.
const yearly = `"cron":"@yearly"`

// backupAdmin sends requests about the backup schedule to a node.
type backupAdmin struct {
	t *testing.T
	n *Node
}

func (a backupAdmin) serve(method, path, body string) *httptest.ResponseRecorder {
	w := httptest.NewRecorder()
	if a.n.cfg.AccessFile == "" {
		a.n.server.ServeHTTP(w, httptest.NewRequestWithContext(a.t.Context(), method, "http://localhost"+path, strings.NewReader(body)))
		return w
	}
	// The node's own certificate has the role admin.
	r, _ := http.NewRequestWithContext(a.t.Context(), method, "https://"+a.n.Addr()+path, strings.NewReader(body))
	response, err := a.n.trust.OneShotTransport().RoundTrip(r)
	if err != nil {
		a.t.Fatal(err)
	}
	defer response.Body.Close()
	w.Code = response.StatusCode
	w.Body.ReadFrom(response.Body)
	return w
}

func (a backupAdmin) must(method, path, body string) *backups.View {
	a.t.Helper()
	w := a.serve(method, path, body)
	v := &backups.View{}
	if w.Code != http.StatusOK || json.Unmarshal(w.Body.Bytes(), v) != nil {
		a.t.Fatalf("%s %s: %d %s", method, path, w.Code, w.Body)
	}
	return v
}

func (a backupAdmin) set(location, fields string) *backups.View {
	a.t.Helper()
	return a.must(http.MethodPost, backups.SchedulePath, fmt.Sprintf(`{"location":%q,%s}`, location, fields))
}

func (a backupAdmin) refuses(method, path, body string, status int, want string) {
	a.t.Helper()
	if w := a.serve(method, path, body); w.Code != status || !strings.Contains(w.Body.String(), want) {
		a.t.Errorf("%s %s %s: got %d %s, want %d with %q", method, path, body, w.Code, w.Body, status, want)
	}
}

// until waits for a view that meets a condition.
func (a backupAdmin) until(what string, holds func(*backups.View) bool) (v *backups.View) {
	a.t.Helper()
	(&vault{t: a.t}).until(what, func() string {
		w := a.serve(http.MethodGet, backups.Path, "")
		v = (&backups.View{})
		if w.Code == http.StatusOK && json.Unmarshal(w.Body.Bytes(), v) == nil && holds(v) {
			return ""
		}
		return w.Body.String()
	})
	return v
}

// good waits for the backup that a response has asked for.
func (a backupAdmin) good(asked *backups.View) *backups.View {
	a.t.Helper()
	return a.until("a backup is good", func(v *backups.View) bool { return v.LastGood != nil && v.LastGood.Number >= asked.Wanted })
}

func (a backupAdmin) run() *backups.View {
	a.t.Helper()
	return a.must(http.MethodPost, backups.RunPath, "")
}

// stores waits until a location has exactly the given number of the schedule's backups, and others.
func (a backupAdmin) stores(location string, count int, others ...string) {
	a.t.Helper()
	a.until(fmt.Sprintf("%s has %d backups and %q", location, count, others), func(v *backups.View) bool {
		want := slices.Clone(others)
		for _, b := range v.Backups {
			want = append(want, b.Name)
		}
		entries, err := backups.List(a.t.Context(), location)
		return err == nil && len(v.Backups) == count && len(entries) == len(want) &&
			!slices.ContainsFunc(entries, func(e backups.Entry) bool {
				return e.State != backups.Complete || !slices.Contains(want, e.Name)
			})
	})
}

// scheduleIdleBackups gives a node the metrics of a backup schedule with an archive.
func scheduleIdleBackups(t *testing.T, n *Node) {
	t.Helper()
	admin := backupAdmin{t, n}
	admin.good(admin.set(t.TempDir(), everySecond))
}

// pauses counts the requests to pause for a backup that the nodes got.
func pauses(l *Local) (count int) {
	for _, n := range l.Nodes() {
		for _, e := range n.audit.Newest(time.Time{}) {
			if e.Action == "back up" {
				count++
			}
		}
	}
	return count
}

// backupStatus returns what the ring owner reports about backups.
func backupStatus(t *testing.T, l *Local) (summary *api.BackupStatus, alerts []string) {
	t.Helper()
	for _, n := range l.Nodes() {
		s, err := n.status.Status(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		if s.Backup != nil {
			summary = s.Backup
		}
		for _, a := range s.Alerts {
			if strings.HasPrefix(a.Name, "backup_") {
				alerts = append(alerts, a.Name)
			}
		}
	}
	return summary, alerts
}

// The writer dies in the middle of a backup, and the store is down for a while. The newest backup
// is whole nevertheless, and nothing else of this cluster remains in the store.
func TestScheduledBackupsSurviveFailures(t *testing.T) {
	testkit.Slow(t)
	store := s3test.Start(t)
	location := store.Location("shop")
	cfg := vaultConfig(t)
	cfg.Partitions = 4
	l := startLocal(t, 3, cfg)
	v := &vault{t: t}
	v.fill(l.Nodes()[0].Client())
	if _, err := operatorOf(t, l).Backup(t.Context(), BackupConfig{Path: location + "/by-hand"}); err != nil {
		t.Fatal(err)
	}
	store.Put("shop/notes.txt", []byte("not a backup"))

	admin := backupAdmin{t, l.Nodes()[0]}
	store.SetFault(s3test.Reject(http.StatusForbidden, "AccessDenied"))
	admin.refuses(http.MethodPost, backups.SchedulePath, fmt.Sprintf(`{"location":%q,%s}`, location, yearly),
		http.StatusUnprocessableEntity, "n1, n2, n3 cannot write")
	store.SetFault(nil)
	admin.good(admin.set(location, fmt.Sprintf(`%s,"keep":2,"recipients":[%q]`, yearly, s3test.Recipient)))

	// The first request for the last partition hangs.
	var once sync.Once
	hanging := make(chan struct{})
	store.SetFault(func(w http.ResponseWriter, r *http.Request) (first bool) {
		if r.Method == http.MethodPut && strings.Contains(r.URL.Path, "partition-00004") {
			once.Do(func() { first = true; close(hanging) })
		}
		return first && s3test.Hang(w, r)
	})
	asked := admin.run()
	await(t, "the upload", hanging)
	writer := admin.until("the progress shows", func(v *backups.View) bool {
		return v.Running != nil && v.Running.Phase == "writing"
	}).Running.Node
	admin.n = l.Nodes()[slices.IndexFunc(l.Nodes(), func(n *Node) bool { return n.Name() != writer })]
	v.load(admin.n.Client(), 2)
	defer v.end()
	if err := l.Kill(writer); err != nil {
		t.Fatal(err)
	}
	after := admin.good(asked)
	if after.LastGood.Node == writer ||
		!slices.ContainsFunc(after.Failures, func(f backups.Failure) bool { return strings.HasPrefix(f.Cause, "interrupted: "+writer) }) {
		t.Errorf("after the kill of %s: %+v", writer, after)
	}
	admin.stores(location, 2, "by-hand")

	store.SetFault(s3test.Down)
	before := pauses(l)
	for range 3 {
		number := admin.run().Wanted
		admin.until("the backup fails", func(v *backups.View) bool { return v.Failures[0].Number >= number })
	}
	summary, alerts := backupStatus(t, l)
	if got := pauses(l); got != before || before == 0 {
		t.Errorf("the nodes paused %d times before the outage, and %d times by its end", before, got)
	}
	if !slices.Equal(alerts, []string{"backup_failing"}) || !summary.LastGood.Equal(after.LastGood.Time) || summary.LastFailure == "" {
		t.Errorf("during the outage: %+v with the alerts %q", summary, alerts)
	}
	store.SetFault(nil)
	newest := admin.good(admin.run()).LastGood
	admin.stores(location, 2, "by-hand")
	waitFor(t, "the alerts to end", func() bool { _, alerts := backupStatus(t, l); return len(alerts) == 0 })
	if string(store.Get("shop/notes.txt")) != "not a backup" || len(store.Uploads()) > 0 {
		t.Errorf("the store has %q and the uploads %q", store.Keys(), store.Uploads())
	}

	v.end()
	if err := l.Kill(); err != nil {
		t.Fatal(err)
	}
	restored := startLocal(t, 1, cfg)
	if _, err := operatorOf(t, restored).Restore(t.Context(),
		RestoreConfig{Path: newest.URL, Identities: []string{s3test.Identity}}); err != nil {
		t.Fatal(err)
	}
	v.check(restored.Nodes()[0].Client())
	if got := (backupAdmin{t, restored.Nodes()[0]}).must(http.MethodGet, backups.Path, ""); got.Schedule != nil {
		t.Errorf("the restored cluster has the schedule %+v", got.Schedule)
	}
}

func TestScheduledBackupsWithCertificatesAndRoles(t *testing.T) {
	testkit.Slow(t)
	t.Parallel()
	dir := t.TempDir()
	nodes, _ := startWithRoles(t, 2)
	admin := backupAdmin{t, nodes[1]}
	first := admin.good(admin.set(dir, `"every_ms":1000,"keep":2`))
	if first.Schedule.Local {
		t.Error("nodes on one machine do not share the directory")
	}
	admin.until("the interval causes a backup", func(v *backups.View) bool { return len(v.Backups) > 1 })
	admin.set(dir, yearly+`,"keep":2`)
	last := admin.good(admin.run())
	admin.stores(dir, 2)

	// Someone deletes the newest backup. The one before it is the last good one, and stays.
	if err := os.RemoveAll(filepath.Join(dir, last.LastGood.Name)); err != nil {
		t.Fatal(err)
	}
	admin.set(dir, yearly+`,"keep":1`)
	v := admin.until("the loss is noticed", func(v *backups.View) bool { return v.Backups[0].Unavailable != "" })
	if v.LastGood == nil || v.LastGood.Name != last.Backups[1].Name {
		t.Fatalf("the last good backup is %+v, want %s", v.LastGood, last.Backups[1].Name)
	}
	admin.must(http.MethodDelete, backups.SchedulePath, "")
	verified(t, v.LastGood.URL)
}

func TestBackupScheduleRejectsMistakes(t *testing.T) {
	testkit.Slow(t)
	t.Parallel()
	file := filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(file, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	cfg := testConfig(t)
	cfg.Name, cfg.Partitions = "n1", 1
	admin := backupAdmin{t, startNode(t, cfg)}
	await(t, "the node to be ready", admin.n.Ready())
	set := func(location, fields string, status int, want string) {
		t.Helper()
		admin.refuses(http.MethodPost, backups.SchedulePath, fmt.Sprintf(`{"location":%q,%s}`, location, fields), status, want)
	}
	set("backups", yearly, http.StatusBadRequest, "must be absolute")
	set(file, `"keep":3`, http.StatusBadRequest, "either an interval")
	set(file, yearly+`,"recipients":["age1nonsense"]`, http.StatusBadRequest, "age")
	set(file, yearly, http.StatusUnprocessableEntity, "n1 cannot write to")
	admin.refuses(http.MethodPost, backups.RunPath, "", http.StatusNotFound, "no backup schedule")
	admin.refuses(http.MethodDelete, backups.SchedulePath, "", http.StatusNotFound, "no backup schedule")
	if v := admin.set(file, yearly+`,"force":true`); len(v.Warnings) != 1 {
		t.Errorf("the warnings are %q", v.Warnings)
	}
	admin.until("the failure has its cause", func(v *backups.View) bool {
		return len(v.Failures) > 0 && strings.Contains(v.Failures[0].Cause, file)
	})

	cfg.level = new(uint32(ring.Level2))
	admin.n = startNode(t, cfg)
	await(t, "the older node to be ready", admin.n.Ready())
	set(file, yearly, http.StatusUnprocessableEntity, "upgrade finalize")
	if v := admin.must(http.MethodGet, backups.Path, ""); v.Schedule != nil {
		t.Errorf("before level 3, the schedule is %+v", v.Schedule)
	}
}
