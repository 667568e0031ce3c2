package driver

import (
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/gobwas/ws"
	"github.com/gobwas/ws/wsutil"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/scenario"
)

// admitAnn is a node that lets only ann join.
func admitAnn(w http.ResponseWriter, r *http.Request) {
	conn, _, _, err := ws.UpgradeHTTP(r, w)
	if err != nil {
		return
	}
	defer conn.Close()
	wsutil.ReadClientText(conn)
	wsutil.WriteServerText(conn, []byte(`{"type":"hello","client":"c1","heartbeat_ms":3600000}`))
	if join, _ := wsutil.ReadClientText(conn); strings.Contains(string(join), `"caller":{"name":"ann"`) {
		wsutil.WriteServerText(conn, []byte(`{"type":"joined","id":1}`))
		io.Copy(io.Discard, conn)
	}
}

func TestMembersAreComparedWithConnections(t *testing.T) {
	node := httptest.NewServer(http.HandlerFunc(admitAnn))
	defer node.Close()
	addresses := func() []string { return []string{node.Listener.Addr().String()} }
	d, err := New(Config{Addresses: addresses, JoinTimeout: time.Minute, Callers: true})
	if err != nil {
		t.Fatal(err)
	}
	defer d.Close()
	room := actors.ActorID{Kind: "room", Key: "1"}
	var ann scenario.Member
	err = d.Call(cluster{}, 0, nil, func(c scenario.Client) (err error) {
		ann, err = scenario.Join(c, room, actors.Caller{Name: "ann"}, nil)
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	stored, attached := map[string]actors.ActorID{"c1": room}, map[string]bool{"c1": true}
	for _, c := range []struct{ got, want string }{
		{d.CompareMembers(stored, attached), ""},
		{d.CompareMembers(stored, nil), "c1 is connected, but no member of room/1"},
		{d.CompareMembers(map[string]actors.ActorID{"c1": room, "c2": room}, attached), "c2 is a member of room/1 without a connection"},
	} {
		if c.got != c.want {
			t.Errorf("got %q, want %q", c.got, c.want)
		}
	}
	ann.Leave()
	if ann.Present() || d.CompareMembers(stored, attached) == "" {
		t.Error("a client that has left counts as connected")
	}
}
