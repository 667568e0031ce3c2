package keyring

import (
	"context"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/ringmaster/ringmaster/cluster/gossip"
)

// memory are the keys of a node without gossip.
type memory struct{ keys [][]byte }

func (m *memory) Keys() [][]byte              { return slices.Clone(m.keys) }
func (m *memory) SetKeys(keys [][]byte) error { m.keys = keys; return nil }

// testCluster has nodes n1, n2, ... with one key in their files.
type testCluster struct {
	*Cluster
	t     *testing.T
	nodes []*Node
	peers []Peer
}

func newCluster(t *testing.T, size int, key []byte) *testCluster {
	c := &testCluster{t: t}
	for i := range size {
		file := filepath.Join(t.TempDir(), "gossip.key")
		if err := os.WriteFile(file, gossip.FormatKeys([][]byte{key}), 0o600); err != nil {
			t.Fatal(err)
		}
		n := NewNode(&memory{[][]byte{key}}, file, slog.New(slog.DiscardHandler))
		mux := http.NewServeMux()
		for route, h := range (&Cluster{Own: n}).Routes() {
			mux.Handle(route, h)
		}
		server := httptest.NewServer(mux)
		t.Cleanup(server.Close)
		c.nodes = append(c.nodes, n)
		c.peers = append(c.peers, Peer{Name: "n" + string(rune('1'+i)), Address: strings.TrimPrefix(server.URL, "http://"), Self: i == 0})
	}
	c.Cluster = &Cluster{
		Own: c.nodes[0], Do: http.DefaultClient.Do,
		Peers: func(context.Context) ([]Peer, error) { return c.peers, nil },
	}
	return c
}

// must applies a change, and want is a part of its message.
func (c *testCluster) must(change, key, want string) *View {
	c.t.Helper()
	v, err := c.Change(c.t.Context(), change, &Request{Key: key})
	if err != nil || !strings.Contains(v.Message, want) {
		c.t.Fatalf("%s: %+v, %v; want %q", change, v, err, want)
	}
	return v
}

func (c *testCluster) refused(change string, m *Request, want string) {
	c.t.Helper()
	if v, err := c.Change(c.t.Context(), change, m); err == nil || !strings.Contains(err.Error(), want) {
		c.t.Errorf("%s: %+v, %v; want an error with %q", change, v, err, want)
	}
}

func TestRotation(t *testing.T) {
	oldKey := gossip.NewKey()
	newKey := gossip.NewKey()
	oldID := gossip.KeyID(oldKey)
	newID := gossip.KeyID(newKey)
	c := newCluster(t, 3, oldKey)

	c.refused(Use, &Request{Key: newID}, "no member has key "+newID)
	c.refused(Remove, &Request{Key: oldID}, "encrypts with key")
	c.refused(Add, &Request{Key: "short"}, "16, 24 or 32 bytes")

	// A member that is down does not get the key, and blocks the next step.
	c.peers[2].Down = true
	if v := c.must(Add, gossip.EncodeKey(newKey), "n3: it is down"); v.Complete {
		t.Errorf("complete without n3: %+v", v)
	}
	c.refused(Use, &Request{Key: newID}, "n3 has not confirmed")
	c.peers[2].Down = false
	c.refused(Use, &Request{Key: newID}, "n3 does not have key")
	if v, err := c.List(t.Context()); err != nil || v.Complete || !strings.Contains(v.Message, "keyring add "+newID) {
		t.Errorf("list: %+v, %v; want the command that finishes the change", v, err)
	}
	// Its ID is enough to repeat the step.
	c.must(Add, newID, "keyring use "+newID)

	c.must(Use, newID, "keyring remove "+oldID)
	c.must(Use, newID, "keyring remove "+oldID)
	c.peers[1].Down = true
	c.refused(Remove, &Request{Key: oldID}, "n2 has not confirmed the newer key")
	if v, err := c.Change(t.Context(), Remove, &Request{Key: oldID, Force: true}); err != nil || v.Complete {
		t.Errorf("remove with force: %+v, %v", v, err)
	}
	c.peers[1].Down = false
	c.must(Remove, oldID, "all members use the same key")
	for i, n := range c.nodes {
		text, err := os.ReadFile(n.file)
		if err != nil || string(text) != string(gossip.FormatKeys([][]byte{newKey})) || !slices.Equal(n.IDs(), []string{newID}) {
			t.Errorf("n%d has keys %v and the file %q, %v; want only %s", i+1, n.IDs(), text, err, newID)
		}
	}
}

func TestNodeFollowsItsFile(t *testing.T) {
	a := gossip.NewKey()
	b := gossip.NewKey()
	n := newCluster(t, 1, a).nodes[0]
	write := func(text string) {
		if err := os.WriteFile(n.file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	for _, step := range []struct {
		about, text string
		changed     bool
		problem     string
		encrypts    []byte
	}{
		{"the same file", string(gossip.FormatKeys([][]byte{a})), false, "", a},
		{"a second key, saved on Windows", "\ufeff" + gossip.EncodeKey(b) + "\r\n" + gossip.EncodeKey(a) + "\r\n", true, "", b},
		{"half a file", gossip.EncodeKey(a)[:9], false, "stay in use", b},
		{"one key", gossip.EncodeKey(a), true, "", a},
	} {
		write(step.text)
		changed, err := n.Reload()
		if changed != step.changed || (err == nil) != (step.problem == "") || (err != nil && !strings.Contains(err.Error(), step.problem)) {
			t.Errorf("%s: changed %t, %v", step.about, changed, err)
		}
		if n.IDs()[0] != gossip.KeyID(step.encrypts) {
			t.Errorf("%s: it encrypts with %s", step.about, n.IDs()[0])
		}
	}
	if n.NotStored() != "" {
		t.Errorf("not stored: %s", n.NotStored())
	}
	write(gossip.EncodeKey(b))
	if n.NotStored() == "" {
		t.Error("another key in the file is not reported")
	}
}
