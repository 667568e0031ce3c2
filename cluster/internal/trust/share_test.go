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
		_, _ = io.WriteString(w, "revision: 1\n")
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
	members := onlyMembers{{NodeId: "2", Name: "n2", ApiAddress: member.Listener.Addr().String()}}
	share := NewShare(&TLS{Policy: policy}, &messages.Member{Name: "n1"}, members, false, slog.New(slog.DiscardHandler))
	for _, want := range [][]string{{alertOutdated}, nil} {
		share.offer(t.Context(), false)
		share.running.Wait()
		var got []string
		for _, a := range share.Alerts() {
			got = append(got, a.Name)
		}
		if !slices.Equal(got, want) {
			t.Errorf("got %v, want %v", got, want)
		}
		upgraded.Store(true)
	}
}

func TestAddressOf(t *testing.T) {
	for _, test := range []struct{ api, peer, want string }{
		{"10.0.0.5:7420", "10.0.0.5:7421", "10.0.0.5:7420"},
		{"127.0.0.1:7420", "127.0.0.1:7421", "127.0.0.1:7420"},
		{"127.0.0.1:7420", "10.0.0.5:7421", "10.0.0.5:7421"},
		{"[::1]:7420", "node.example:7421", "node.example:7421"},
		{"localhost:7420", "", "localhost:7420"},
	} {
		if got := addressOf(test.api, test.peer); got != test.want {
			t.Errorf("addressOf(%q, %q) = %q, want %q", test.api, test.peer, got, test.want)
		}
	}
}

// onlyMembers is a cluster of linked nodes, without removed ones.
type onlyMembers []*messages.Member

func (list onlyMembers) Table() *messages.Table { return &messages.Table{Members: list} }

func (list onlyMembers) Others() []*messages.Member { return slices.Clone(list) }

func (onlyMembers) Removed() []*messages.Member { return nil }

func (onlyMembers) Linked(string) bool { return true }

func (onlyMembers) Alive(string) bool { return true }
