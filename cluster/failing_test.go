package cluster

import (
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"

	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/api"
)

// An operator finds failing timers through any node, discards one and retries the other.
func TestOperatorHandlesFailingWork(t *testing.T) {
	inVirtualTime(t, testOperatorHandlesFailingWork)
}

func testOperatorHandlesFailingWork(t *testing.T) {
	type text = *wrapperspb.StringValue
	var fixed atomic.Bool
	order := actors.NewCommand[text, text]("order", "Place")
	charge := actors.NewCommand[text, text]("order", "Charge")
	get := actors.NewQuery[text, text]("order", "Get")
	cfg := testConfig(t)
	cfg.Behaviors = []*actors.Behavior{actors.Define("order",
		actors.Read(get, func(v actors.View[text], _ text) (text, error) { return v.State, nil }),
		actors.On(order, func(tx *actors.Tx[text], m text) (text, error) {
			charge.Schedule(tx, m, actors.In(0), actors.Named("charge"))
			return m, nil
		}),
		actors.On(charge, func(tx *actors.Tx[text], m text) (text, error) {
			if !fixed.Load() {
				return nil, errors.New("unknown currency")
			}
			tx.State.Value = m.GetValue()
			return m, nil
		}))}
	n := startLocal(t, 3, cfg).Nodes()[0]
	request := func(method, path string, want int) []byte {
		t.Helper()
		req, err := http.NewRequestWithContext(t.Context(), method, "http://"+n.Addr()+path, nil)
		if err != nil {
			t.Fatal(err)
		}
		req.Close = true
		resp, err := http.DefaultClient.Do(req)
		if err != nil {
			t.Fatal(err)
		}
		defer resp.Body.Close()
		body, err := io.ReadAll(resp.Body)
		if err != nil || resp.StatusCode != want {
			t.Fatalf("%s %s: %s, %s, %v", method, path, resp.Status, body, err)
		}
		return body
	}
	failing := func(method, path string) (view api.FailingView) {
		t.Helper()
		if err := json.Unmarshal(request(method, api.FailingPath+path, http.StatusOK), &view); err != nil {
			t.Fatal(err)
		}
		return view
	}
	for _, key := range []string{"a", "b"} {
		if _, err := order.Call(t.Context(), n.Client(), key, wrapperspb.String("paid")); err != nil {
			t.Fatal(err)
		}
	}
	var listed api.FailingView
	waitFor(t, "both timers are listed", func() bool {
		listed = failing(http.MethodGet, "?key=a")
		return listed.Total == 1 && failing(http.MethodGet, "?kind=order").Total == 2
	})
	w := listed.Work[0]
	if w.Type != "timer" || w.Actor != "order/a" || w.Method != "Charge" ||
		string(w.Request) != `"paid"` || !strings.Contains(w.Reason, "unknown currency") {
		t.Errorf("listed: %+v", w)
	}
	for _, query := range []string{"", "?id=x", "?id=9999-000000000000", "?all=true&id=" + w.ID, "?all=true&kind="} {
		request(http.MethodPost, api.FailingPath+"/discard"+query, http.StatusBadRequest)
	}
	// A new master does not find the ID either, until the timer has failed there.
	hasTimer := func() bool {
		return strings.Contains(string(request(http.MethodGet, "/v1/actors/order/a", http.StatusOK)), `"charge"`)
	}
	if !hasTimer() {
		t.Fatal("the actor does not show its timer")
	}
	waitFor(t, "the timer is discarded", func() bool {
		return len(failing(http.MethodPost, "/discard?id="+w.ID).NotFound) == 1 && !hasTimer()
	})
	fixed.Store(true)
	waitFor(t, "the other timer succeeds", func() bool {
		failing(http.MethodPost, "/retry?all=true")
		got, _ := get.Call(t.Context(), n.Client(), "b", nil)
		return got.GetValue() == "paid"
	})
	if got, err := get.Call(t.Context(), n.Client(), "a", nil); err != nil || got.GetValue() != "" {
		t.Errorf("the discarded timer: %v, %v", got, err)
	}
}
