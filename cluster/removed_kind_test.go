package cluster

import (
	"net/http"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/internal/dev/testkit"
)

// A release drops a kind that has an actor with a timer. The actor is reported, restored with
// the release's own backup, listed and deleted.
func TestRemovedKind(t *testing.T) {
	testkit.Slow(t)
	inVirtualTime(t, testRemovedKind)
}

func testRemovedKind(t *testing.T) {
	type number = *wrapperspb.Int64Value
	take := actors.NewCommand[number, number]("parcel", "Take")
	parcel := actors.Define("parcel", actors.Version(2), actors.On(take, func(tx *actors.Tx[number], m number) (number, error) {
		tx.State.Value += m.GetValue()
		take.Send(tx, "old", m, actors.In(time.Hour))
		return tx.State, nil
	}))
	start := func(behaviors ...*actors.Behavior) *Local {
		cfg := testConfig(t)
		cfg.Behaviors = behaviors
		return startLocal(t, 1, cfg)
	}
	backUp := func(l *Local) string {
		path := filepath.Join(t.TempDir(), "backup")
		if _, err := operatorOf(t, l).Backup(t.Context(), BackupConfig{Path: path}); err != nil {
			t.Fatal(err)
		}
		return path
	}
	l := start(aged(1, nil), parcel)
	if _, err := take.Call(within(t, patience), l.Node("n1").Client(), "old", wrapperspb.Int64(7)); err != nil {
		t.Fatal(err)
	}
	before := backUp(l)
	if err := l.Stop(within(t, patience), "n1"); err != nil {
		t.Fatal(err)
	}
	l.setBehaviors("n1", aged(1, nil))
	if err := l.Restart(within(t, patience), "n1"); err != nil {
		t.Fatal(err)
	}
	ready(t, l)

	restored := start(aged(1, nil))
	o := operatorOf(t, restored)
	if _, err := o.Restore(t.Context(), RestoreConfig{Path: before, Check: true}); err == nil ||
		!strings.Contains(err.Error(), "--without-kind parcel") {
		t.Errorf("a backup of a program that has the kind: %v", err)
	}
	if _, err := o.Restore(t.Context(), RestoreConfig{Path: before, Check: true, WithoutKinds: []string{"parcel"}}); err != nil {
		t.Errorf("the same without the kind: %v", err)
	}
	if _, err := o.Restore(t.Context(), RestoreConfig{Path: backUp(l)}); err != nil {
		t.Fatalf("the program's own backup: %v", err)
	}

	for _, c := range []*Local{l, restored} {
		n := c.Node("n1")
		waitFor(t, "the alert", func() bool { return reportsAlert(t, n, "kind_not_served") })
		for _, step := range []struct{ method, path, status, text string }{
			{http.MethodGet, "parcel", "200", `"old"`},
			{http.MethodGet, "parcel/old", "200", `"CAc="`},
			{http.MethodPost, "parcel/old/Take", "404", "there is no kind"},
			{http.MethodDelete, "parcel/other", "404", "there is no kind"},
			{http.MethodGet, "parsel", "404", "there is no kind"},
			{http.MethodDelete, "parcel/old", "200", "deleted"},
			{http.MethodGet, "parcel/old", "404", "there is no kind"}, // its timer is gone too
		} {
			got := httpText(t, step.method, n, "/v1/actors/"+step.path)
			if !strings.HasPrefix(got, step.status) || !strings.Contains(got, step.text) {
				t.Errorf("%s %s: %s; want %s with %s", step.method, step.path, got, step.status, step.text)
			}
		}
		verified(t, backUp(c))
		waitFor(t, "the alert to end", func() bool { return !reportsAlert(t, n, "kind_not_served") })
	}
}
