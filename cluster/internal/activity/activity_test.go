package activity

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/messages"
)

var noon = time.Date(2030, time.March, 1, 12, 0, 0, 0, time.UTC)

// process is one start of a node whose calls and turns are the same.
type process struct {
	*Reader

	ok, failed, slow uint64
}

func startProcess(dir, release string, now time.Time) *process {
	p := &process{}
	stats := func() []apitypes.CallStats {
		all := p.ok + p.failed
		return []apitypes.CallStats{{
			Kind: "wallet", Method: "Pay", Results: map[string]uint64{"ok": p.ok, "panicked": p.failed},
			Seconds: apitypes.Histogram{Bounds: []float64{0.01, 4}, Counts: []uint64{all - p.slow, all}, Count: all},
		}}
	}
	cfg := Config{Dir: dir, Node: "n1", Release: release, Calls: stats, Turns: stats, Logger: slog.New(slog.DiscardHandler)}
	p.Reader = &Reader{Own: Open(cfg, now), Others: func() []*messages.Member { return nil }}
	return p
}

// meet makes other processes members. A nil one is down.
func (p *process) meet(others map[string]*process) {
	p.Others = func() (members []*messages.Member) {
		for name := range others {
			members = append(members, &messages.Member{Name: name, ApiAddress: name})
		}
		return members
	}
	p.Get = func(ctx context.Context, address, path string, into any) error {
		if others[address] == nil {
			return errors.New("it is down")
		}
		w := httptest.NewRecorder()
		others[address].Routes()["GET "+path].ServeHTTP(w, httptest.NewRequestWithContext(ctx, http.MethodGet, path, http.NoBody))
		return json.Unmarshal(w.Body.Bytes(), into)
	}
}

func TestLastDaySurvivesADeployInFixedSpace(t *testing.T) {
	dir := t.TempDir()
	p := startProcess(dir, "v1", noon)
	now := noon
	for ; now.Sub(noon) < 26*time.Hour; now = now.Add(fineStep) {
		p.ok += 50
		p.Own.step(now)
	}
	if steps := len(p.Own.record.Load.Steps); steps > 700 {
		t.Errorf("the record has %d steps", steps)
	}
	p.Own.save()
	view := startProcess(dir, "v2", now).load(t.Context(), now)
	if age := now.Sub(view.Loads[0].Time); age < 23*time.Hour || len(view.Deploys) != 1 || view.Deploys[0].Release != "v2" {
		t.Errorf("the view reaches back %v, and has the deploys %v", age, view.Deploys)
	}
	for _, l := range view.Loads {
		if l.CallsPerSec != 5 || l.P50Millis != 5 {
			t.Fatalf("got %+v, want 5 calls per second of 5 ms", l)
		}
	}
}

func TestJoinDuringACanaryIsNoDeploy(t *testing.T) {
	dir := t.TempDir()
	startProcess(dir, "v1", noon).Own.save()
	canary := startProcess(dir, "v2", noon.Add(time.Hour))
	canary.meet(map[string]*process{
		"n2": startProcess("", "v1", noon.Add(2*time.Hour)),
		"n3": startProcess("", "v3", noon.Add(3*time.Hour)),
	})
	var marks []string
	for _, d := range canary.load(t.Context(), noon.Add(4*time.Hour)).Deploys {
		marks = append(marks, d.Release)
	}
	if want := []string{"v2", "v3"}; !slices.Equal(marks, want) {
		t.Errorf("got the deploys %v, want %v", marks, want)
	}
}

func TestReleasesAreComparedAfterARollback(t *testing.T) {
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, fileName), []byte(`{"deploys":[`), 0o600); err != nil {
		t.Fatal(err)
	}
	var p *process
	for i, release := range []string{"v1", "v2", "v1"} {
		p = startProcess(dir, release, noon.Add(time.Duration(i)*time.Hour))
		p.ok, p.failed = 1000, 1+uint64(i%2*100)
		p.Own.save()
	}
	view, err := p.releases(t.Context(), "", "")
	if err != nil {
		t.Fatal(err)
	}
	if m := view.Methods[0]; view.Old != "v1" || view.New != "v2" || m.Change != failsMore || m.Old.Turns != 2002 {
		t.Errorf("got %+v", view)
	}
	if bad := view.Releases[0]; len(bad.Nodes) > 0 || !bad.Ended.Equal(noon.Add(2*time.Hour)) {
		t.Errorf("got %+v, want a release that has ended", bad)
	}
	if _, err := p.releases(t.Context(), "", "V2"); err == nil {
		t.Error("an unknown release is no error")
	}
}

func TestSecondCanaryIsComparedWithTheStableRelease(t *testing.T) {
	dir := t.TempDir()
	var canary *process
	for i, release := range []string{"v1", "v2", "v3"} {
		canary = startProcess(dir, release, noon.Add(time.Duration(i)*time.Hour))
		canary.Own.save()
	}
	canary.meet(map[string]*process{"n2": startProcess("", "v1", noon), "n3": nil})
	if view, err := canary.releases(t.Context(), "", ""); err != nil || view.Old != "v1" || view.New != "v3" {
		t.Errorf("got %+v, %v; want v1 and v3", view, err)
	}
	if _, err := canary.releases(t.Context(), "", "v4"); !strings.Contains(fmt.Sprint(err), "n3 did not answer") {
		t.Errorf("got %v, want the node that may know the release", err)
	}
}

func TestFailuresSurviveAKill(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		p := startProcess(dir, "v1", time.Now())
		p.failed = 3
		go p.Own.Run(t.Context())
		time.Sleep(fineStep)
		synctest.Wait()
		view, err := startProcess(dir, "v2", time.Now()).releases(t.Context(), "", "")
		if err != nil || len(view.Methods) != 1 || view.Methods[0].Old.Failed != 3 {
			t.Errorf("got %+v, %v; want 3 failed turns", view, err)
		}
	})
}

func TestAlertsLastAsLongAsTheirProblems(t *testing.T) {
	p := startProcess("", "v1", noon)
	for i, step := range []struct {
		failed, slow uint64
		alerts       int
	}{{20, 0, 0}, {20, 20, 0}, {20, 20, 1}, {20, 20, 2}, {1, 1, 0}, {20, 20, 0}} {
		p.ok, p.failed, p.slow = p.ok+100, p.failed+step.failed, p.slow+step.slow
		p.Own.step(noon.Add(time.Duration(i) * fineStep))
		if got := p.Own.Alerts(); len(got) != step.alerts {
			t.Errorf("step %d: got %+v, want %d alerts", i, got, step.alerts)
		}
	}
}

func TestBuildsWithOneNameAreToldApart(t *testing.T) {
	at := func(minutes int) time.Time { return noon.Add(time.Duration(minutes) * time.Minute) }
	deployAll := func(delay int) *process {
		p := startProcess(t.TempDir(), "v1", noon)
		for i, checksum := range []string{"good", "good", "bad", "good"} {
			cfg := p.Own.cfg
			cfg.Checksum = checksum
			p.Own = Open(cfg, at(10*i+delay))
			p.Own.save()
		}
		return p
	}
	p := deployAll(0)
	p.meet(map[string]*process{"n2": deployAll(1)})
	view, err := p.releases(t.Context(), "", "")
	want := []apitypes.BuildPeriod{
		{Checksum: "good", Started: at(0), Ended: at(21)},
		{Checksum: "bad", Started: at(20), Ended: at(31)},
		{Checksum: "good", Started: at(30)},
	}
	if err != nil || !slices.Equal(view.Releases[0].Builds, want) {
		t.Errorf("got %+v, %v", view, err)
	}
}
