package cluster

import (
	"net/http"
	"net/http/httptest"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/ringmaster/ringmaster/cluster/api"
	"github.com/ringmaster/ringmaster/cluster/delivery"
	"github.com/ringmaster/ringmaster/examples/room"
	"github.com/ringmaster/ringmaster/examples/room/roompb"
	"github.com/ringmaster/ringmaster/internal/dev/testnodes"
)

// subscribeIdle gives a node a subscription without events, and waits for its metrics.
func subscribeIdle(t *testing.T, n *Node) {
	t.Helper()
	serve := func(method, path, body string) *httptest.ResponseRecorder {
		w := httptest.NewRecorder()
		n.server.ServeHTTP(w, httptest.NewRequestWithContext(t.Context(), method, "http://localhost"+path, strings.NewReader(body)))
		return w
	}
	if w := serve(http.MethodPost, delivery.Path+"/create?name=idle",
		`{"kind":"counter","url":"`+newInbox(t).URL+`"}`); w.Code != http.StatusOK {
		t.Fatal(w.Body)
	}
	waitFor(t, "the subscription's metrics", func() bool {
		return strings.Contains(serve(http.MethodGet, "/metrics", "").Body.String(), "ringmaster_subscription_stalled_partitions")
	})
}

func TestStoppedSubscriptionsRaiseAlerts(t *testing.T) {
	inVirtualTime(t, testStoppedSubscriptionsRaiseAlerts)
}

func testStoppedSubscriptionsRaiseAlerts(t *testing.T) {
	var status atomic.Int64
	status.Store(http.StatusGone)
	endpoint := testnodes.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(int(status.Load())) }))
	defer endpoint.Close()
	s := startSubscriber(t, nil)
	s.request(http.MethodPost, delivery.Path+"/create?name=chat", `{"kind":"room","url":"`+endpoint.URL+`"}`, http.StatusOK)
	n := s.Nodes()[0]
	post := func(key string) {
		ctx := within(t, patience)
		if _, err := room.Join.Call(ctx, n.Client(), key, &roompb.JoinRequest{Member: "ann"}); err != nil {
			t.Error(err)
		}
		if _, err := room.Say.Call(ctx, n.Client(), key, &roompb.PostRequest{Author: "ann", Text: "x"}); err != nil {
			t.Error(err)
		}
	}
	awaitAlert := func(name string) {
		t.Helper()
		waitFor(t, "the alert "+name, func() bool {
			got, err := n.status.Status(t.Context())
			if err != nil {
				return false
			}
			i := slices.IndexFunc(got.Alerts, func(a api.Alert) bool { return strings.HasPrefix(a.Name, "subscription_") })
			return (i < 0 && name == "") || (i >= 0 && got.Alerts[i].Name == name)
		})
	}
	post("first")
	awaitAlert("subscription_gone")

	status.Store(http.StatusInternalServerError)
	s.do("resume", "")
	var posts sync.WaitGroup
	for i := range 100 {
		posts.Go(func() { post(strconv.Itoa(i)) })
	}
	posts.Wait()
	awaitAlert("subscription_stalled")
	s.awaitMetric(`stalled_partitions{subscription="chat"} 1`)

	status.Store(http.StatusOK)
	s.do("resend", "failing")
	awaitAlert("")
}
