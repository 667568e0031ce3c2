package api_test

import (
	"net/http"
	"strings"
	"testing"
)

// The test's engine ignores ReadActor.entries, as a master of 0.6.0 does.
func TestOlderMastersDoNotShowEmptyBuckets(t *testing.T) {
	n := start(t)
	n.add("alice", "3")
	got := n.do(http.MethodGet, "/v1/actors/counter/alice?bucket=b", "")
	if got.status != http.StatusServiceUnavailable || !strings.Contains(got.body, "older release") {
		t.Errorf("got %d %s", got.status, got.body)
	}
}
