package trust

import (
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/ringmaster/ringmaster/cluster/access"
	"github.com/ringmaster/ringmaster/messages"
)

func TestMemberThatRejectsTheFileIsReported(t *testing.T) {
	var upgraded atomic.Bool
	member := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if text, _ := io.ReadAll(r.Body); strings.Contains(string(text), "users:") && !upgraded.Load() {
			w.WriteHeader(http.StatusBadRequest)
		}
	}))
	defer member.Close()
	file := filepath.Join(t.TempDir(), "access.yaml")
	if err := access.Create(file); err != nil {
		t.Fatal(err)
	}
	if err := access.RevokeUser(file, "alice"); err != nil {
		t.Fatal(err)
	}
	policy, err := access.New(access.Config{File: file})
	if err != nil {
		t.Fatal(err)
	}
	defer policy.Close()
	node := &TLS{Policy: policy}
	share := NewShare(node, onlyMembers(func() []*messages.Member {
		return []*messages.Member{{NodeId: "2", Name: "n2", ApiAddress: member.Listener.Addr().String()}}
	}), slog.New(slog.DiscardHandler))
	for _, want := range [][]string{{"n2"}, nil} {
		// Each round reports the results of the one before.
		for range 2 {
			share.offer(t.Context(), false)
			share.running.Wait()
		}
		if got := node.Outdated(); !slices.Equal(got, want) {
			t.Errorf("got %v, want %v", got, want)
		}
		upgraded.Store(true)
	}
}

// onlyMembers is a cluster without removed nodes.
type onlyMembers func() []*messages.Member

func (list onlyMembers) Others() []*messages.Member { return list() }

func (onlyMembers) Removed() []*messages.Member { return nil }

func (onlyMembers) Leaving() bool { return false }
