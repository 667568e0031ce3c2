package nodehttp

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ringmaster/ringmaster/internal/apitypes"
)

// A network maps addresses to their servers. Other addresses drop packets.
type network map[string]http.HandlerFunc

func (n network) client() Client {
	return Client{BytesMax: 1000, Routes: &Routes{Entries: []string{"entry:1"}}, Do: func(r *http.Request) (*http.Response, error) {
		serve, ok := n[r.URL.Host]
		if !ok {
			<-r.Context().Done()
			return nil, &net.OpError{Op: "dial", Err: r.Context().Err()}
		}
		w := httptest.NewRecorder()
		serve(w, r)
		return w.Result(), nil
	}}
}

// oldNode ignores the header for one node, and lacks the path of relays.
func oldNode(id string) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		if strings.HasPrefix(r.URL.Path, apitypes.NodesPath) {
			respond(http.StatusNotFound, `{"code":"not_found"}`)(w, r)
			return
		}
		fmt.Fprintf(w, `{"node_id":%q}`, id)
	}
}

// newNode relays to all nodes, or fails with a delivery.
func newNode(id, failure string) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		rest, relayed := strings.CutPrefix(r.URL.Path, apitypes.NodesPath)
		target, path, _ := strings.Cut(rest, "/")
		switch {
		case relayed && failure != "" && (failure == apitypes.DeliveryFailed || path != "healthz"):
			w.Header().Set(apitypes.HeaderDelivery, failure)
			respond(http.StatusServiceUnavailable, `{"code":"unavailable","message":"the relay has `+failure+`"}`)(w, r)
		case relayed:
			w.Header().Set(apitypes.HeaderDelivery, apitypes.Delivered)
			fmt.Fprintf(w, `{"node_id":"%s through %s"}`, target, id)
		case r.Header.Get(apitypes.HeaderForNode) != id:
			w.Header().Set(apitypes.HeaderDelivery, apitypes.DeliveryRefused)
			respond(http.StatusMisdirectedRequest, `{"code":"invalid"}`)(w, r)
		default:
			w.Header().Set(apitypes.HeaderDelivery, apitypes.Delivered)
			fmt.Fprintf(w, `{"node_id":%q}`, id)
		}
	}
}

func inTurn(nodes ...http.HandlerFunc) http.HandlerFunc {
	var turn atomic.Int32
	return func(w http.ResponseWriter, r *http.Request) { nodes[int(turn.Add(1)-1)%len(nodes)](w, r) }
}

func TestRoutes(t *testing.T) {
	a := newNode("A", "")
	for name, test := range map[string]struct {
		entry, own   http.HandlerFunc
		want, reason string
	}{
		"direct":                       {a, newNode("B", ""), "B", ""},
		"direct to an earlier release": {oldNode("A"), oldNode("B"), "B", ""},
		"dropped packets":              {a, nil, "B through A", ""},
		"another node":                 {a, a, "B through A", ""},
		"another old node":             {a, oldNode("X"), "B through A", ""},
		"another server":               {a, respond(http.StatusOK, "<html>"), "B through A", ""},
		"a load balancer":              {a, inTurn(newNode("B", ""), a), "B through A", ""},
		"an old entry":                 {oldNode("A"), oldNode("A"), "", "entry:1 runs a release that cannot relay"},
		"an entry that is no node":     {respond(http.StatusOK, "{}"), a, "", "is not a node"},
		"a member that is down":        {newNode("A", apitypes.DeliveryFailed), nil, "", "the relay has failed"},
		"a lost answer":                {newNode("A", apitypes.DeliveryUnknown), nil, "", "the relay has unknown"},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				n := network{"entry:1": test.entry}
				if test.own != nil {
					n["own:1"] = test.own
				}
				c := n.client()
				ctx, cancel := context.WithTimeout(t.Context(), time.Hour)
				defer cancel()
				for range 3 {
					var got struct {
						NodeID string `json:"node_id"`
					}
					err := c.JSON(ctx, Request{Method: http.MethodPost, Address: MemberAddress("B", "own:1"), Path: "/v1/x"}, nil, &got)
					_, unanswered := errors.AsType[*NoAnswerError](err)
					if got.NodeID != test.want || (err != nil) != (test.reason != "") {
						t.Fatalf("%q has answered, with the error %v; want %q", got.NodeID, err, test.want)
					}
					if err != nil && (!unanswered || !strings.Contains(err.Error(), test.reason)) {
						t.Fatalf("%T: %v; want no answer, because %q", err, err, test.reason)
					}
				}
				if ctx.Err() != nil {
					t.Error("the requests have waited for their deadline")
				}
			})
		})
	}
}

func TestRequestThatMayHaveRunIsNotRepeated(t *testing.T) {
	sent := 0
	c := network{"own:1": respond(http.StatusBadGateway, ""), "entry:1": func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodPost {
			sent++
		}
		newNode("A", apitypes.DeliveryUnknown)(w, r)
	}}.client()
	err := c.JSON(t.Context(), Request{Method: http.MethodPost, Address: MemberAddress("B", "own:1"), Path: "/v1/x"}, nil, nil)
	if err == nil || sent != 1 {
		t.Errorf("sent %d times, with the error %v", sent, err)
	}
}
