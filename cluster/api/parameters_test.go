package api_test

import (
	"net/http"
	"strings"
	"testing"

	"github.com/ringmaster/ringmaster/cluster/api"
)

func TestMalformedParametersAreNeverDropped(t *testing.T) {
	const ownRoute = "/v1/subscriptions"
	n := start(t, func(c *api.Config) {
		c.Routes = map[string]http.Handler{"GET " + ownRoute: http.HandlerFunc(func(http.ResponseWriter, *http.Request) {})}
	})
	for _, request := range []string{
		"GET " + ownRoute + "?name=", "GET /v1/failing?id=", "POST /v1/failing/discard?all=true&id=", "GET /v1/counts?prefix=",
		"GET /v1/topics?name=", "GET /v1/actors/counter/watch?from=", "GET /readyz?serving=",
	} {
		method, path, _ := strings.Cut(request, " ")
		for _, value := range []string{"5%", "a;b"} {
			if a := n.do(method, path+value, ""); a.status != http.StatusBadRequest || !strings.Contains(a.body, "invalid encoding") {
				t.Errorf("%s%s: %d %s", request, value, a.status, a.body)
			}
		}
	}
}

// Such text could not be sent to another node, so the request would time out like one in an outage.
func TestParametersThatAreNotUTF8AreRefused(t *testing.T) {
	n := start(t)
	for _, path := range []string{
		"/v1/actors/counter?prefix=", "/v1/actors/counter?after=", "/v1/actors/counter/ann?bucket=", "/v1/counts?prefix=",
	} {
		if a := n.do(http.MethodGet, path+"caf%E9", ""); a.status != http.StatusBadRequest || !strings.Contains(a.body, "UTF-8") {
			t.Errorf("%s: %d %s", path, a.status, a.body)
		}
	}
}

func TestBooleanParameterWithoutValueIsTrue(t *testing.T) {
	n := start(t)
	n.do(http.MethodPost, "/v1/actors/counter/ann/Add", `{"delta":1}`)
	const list = "/v1/actors/counter?"
	for _, path := range []string{list + "total", list + "count", list + "states", list + "order_by=value&partial", "/readyz?verbose"} {
		on := n.do(http.MethodGet, path+"=true", "")
		off := n.do(http.MethodGet, path+"=false", "")
		if bare := n.do(http.MethodGet, path, ""); bare.body != on.body || bare.body == off.body {
			t.Errorf("%s: got %s; with true %s; with false %s", path, bare.body, on.body, off.body)
		}
		if a := n.do(http.MethodGet, path+"=maybe", ""); a.status != http.StatusBadRequest {
			t.Errorf("%s=maybe: %d %s", path, a.status, a.body)
		}
	}
	for _, query := range []string{"all", "all=", "all&id=1-0000000000000000"} {
		if a := n.do(http.MethodPost, "/v1/failing/discard?"+query, ""); !strings.Contains(a.body, "all=true") {
			t.Errorf("discard with %s: %d %s", query, a.status, a.body)
		}
	}
}
