package api_test

import (
	"encoding/json"
	"net/http"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/cluster/api"
	"github.com/ringmaster/ringmaster/messages"
)

// startRing starts a server of a four-node cluster. The ring owner is moving one partition
// to n4 and plans to move two more.
func startRing(t *testing.T) *node {
	t.Helper()
	n := start(t)
	r := n.engine.ringEngine
	r.mu.Lock()
	defer r.mu.Unlock()
	r.table = fourNodes()
	r.view = &messages.OwnerView{
		NodeId: "01n1", Owner: true, Epoch: r.table.GetEpoch(), PlanId: "p1", Wishes: []string{"3 zones wanted, 1 is there"},
		Moves: []*messages.OwnerMove{{
			Partition: 1, From: ring.ReplicasOf(r.table, 1), To: swapped(r.table, 1), Reason: "n4 joined", Step: "catching up", Since: 1,
			Copies: []*messages.CopyProgress{{ReplicaId: 101, Match: 25, Last: 100, Step: "catching up"}},
		}},
		Members: []*messages.OwnerMember{{NodeId: "01n4", SettlesMs: 4000}},
	}
	for _, p := range []uint64{2, 3} {
		r.view.Plan = append(r.view.Plan,
			&messages.Assignment{Partition: p, Replicas: ring.ReplicasOf(r.table, p), Target: swapped(r.table, p), Reason: "n4 joined"})
	}
	return n
}

// swapped replaces the last replica of a partition by one on n4.
func swapped(table *messages.Table, partition uint64) []*messages.ReplicaAddress {
	replicas := ring.ReplicasOf(table, partition)
	return []*messages.ReplicaAddress{replicas[0], replicas[1], {ReplicaId: 100 + partition, NodeId: "01n4"}}
}

func decode[V any](t *testing.T, a answer) V {
	t.Helper()
	var v V
	if a.status != http.StatusOK {
		t.Fatalf("status %d: %s", a.status, a.body)
	}
	if err := json.Unmarshal([]byte(a.body), &v); err != nil {
		t.Fatalf("%v: %s", err, a.body)
	}
	return v
}

func TestRebalanceShowsMoves(t *testing.T) {
	n := startRing(t)
	got := decode[api.RebalanceView](t, n.do(http.MethodGet, "/v1/rebalance", ""))
	if got.Owner != "n1" || got.Mode != api.RebalanceManual || len(got.Moves) != 1 || len(got.Problems) != 1 {
		t.Fatalf("%+v", got)
	}
	m := got.Moves[0]
	diff := cmp.Diff([]string{"n4"}, m.Added)
	if diff != "" || len(m.Removed) != 1 || m.Percent != 25 || m.Step != "catching up" || m.Since.IsZero() {
		t.Errorf("move %+v %s", m, diff)
	}
	if got.Members[0].Name != "n4" || got.Members[0].SettlesMillis != 4000 {
		t.Errorf("members %+v", got.Members)
	}
}

func TestPlanIsApplied(t *testing.T) {
	n := startRing(t)
	plan := decode[api.PlanView](t, n.do(http.MethodGet, "/v1/rebalance/plan", ""))
	if plan.ID != "p1" || plan.Moving != 2 || plan.Copies != 2 || plan.UnderWay != 1 || plan.Partitions != 8 {
		t.Fatalf("%+v", plan)
	}
	before, after := 0, 0
	for _, node := range plan.Nodes {
		before, after = before+node.CopiesBefore, after+node.CopiesAfter
		if node.Name == "n4" && (node.CopiesBefore != 0 || node.CopiesAfter != 2) {
			t.Errorf("n4: %+v", node)
		}
	}
	if before != 24 || after != 24 {
		t.Errorf("%d copies before, %d after; want 24", before, after)
	}
	applied := decode[api.ApplyView](t, n.do(http.MethodPost, "/v1/rebalance/apply?plan=p1", ""))
	if applied.Moving != 2 || applied.Already || len(n.engine.approved) != 1 || len(n.engine.approved[0].GetPlan().GetAssignments()) != 2 {
		t.Errorf("%+v", applied)
	}
	again := decode[api.ApplyView](t, n.do(http.MethodPost, "/v1/rebalance/apply?plan=p1", ""))
	if !again.Already || len(n.engine.approved) != 1 {
		t.Errorf("applied twice: %+v", again)
	}
}

func TestApplyRefusesOutdatedPlans(t *testing.T) {
	n := startRing(t)
	n.engine.feeds.emit(ring.SystemKind, ring.TableKey, "ringmaster.RingEvent", ringEvent(t, "member-joined", "n4 joined with weight 1"))
	for _, test := range []struct {
		path   string
		status int
		says   []string
	}{
		{"/v1/rebalance/apply", http.StatusBadRequest, []string{"plan ID is missing"}},
		{"/v1/rebalance/apply?plan=p0", http.StatusConflict, []string{`"p0"`, "p1", "moves 2 partitions", "n4 joined with weight 1"}},
		{"/v1/rebalance/apply?plna=p1", http.StatusBadRequest, []string{`Did you mean "plan"`}},
	} {
		a := n.do(http.MethodPost, test.path, "")
		p := n.problem(a)
		for _, says := range test.says {
			if a.status != test.status || !strings.Contains(p.Message, says) {
				t.Errorf("%s: %d %q; want %d and %q", test.path, a.status, p.Message, test.status, says)
			}
		}
	}
	n.engine.ringEngine.view.Plan = nil
	if p := n.problem(n.do(http.MethodPost, "/v1/rebalance/apply?plan=p1", "")); !strings.Contains(p.Message, "no moves are needed") {
		t.Error(p.Message)
	}
	if len(n.engine.approved) != 0 {
		t.Errorf("applied: %v", n.engine.approved)
	}
}

// Web pages of other sites can send requests to this machine through a browser.
func TestForeignPagesCannotChangeMembers(t *testing.T) {
	n := startRing(t)
	for _, path := range []string{"/v1/members/n1/drain", "/v1/rebalance/apply?plan=p1"} {
		a := n.do(http.MethodPost, path, "", "Sec-Fetch-Site", "cross-site", "Origin", "https://example.com")
		if p := n.problem(a); a.status != http.StatusForbidden || p.Code != api.CodeForbidden {
			t.Errorf("%s: %d %+v", path, a.status, p)
		}
	}
	if len(n.engine.stood)+len(n.engine.approved) != 0 {
		t.Error("a request reached the ring owner")
	}
}

func TestDecisionsAboutMembers(t *testing.T) {
	n := startRing(t)
	stand := func(node, decision string) api.StandView {
		t.Helper()
		return decode[api.StandView](t, n.do(http.MethodPost, "/v1/members/"+node+"/"+decision+"?reason=new%20disk", ""))
	}
	drained := stand("n2", "drain")
	if drained.Standing != api.StandingDrained || !drained.Changed ||
		drained.Member != "n2" || !strings.Contains(drained.Message, "undrain") {
		t.Errorf("drain: %+v", drained)
	}
	if got := n.engine.stood[0]; got.GetNode() != "01n2" || got.GetReason() != "new disk" {
		t.Errorf("the ring owner got %v", got)
	}
	if again := stand("01n2", "drain"); again.Changed || !strings.Contains(again.Message, "already") {
		t.Errorf("drain again: %+v", again)
	}
	if back := stand("n2", "undrain"); !back.Changed || back.Standing != "" {
		t.Errorf("undrain: %+v", back)
	}
	if back := stand("n2", "undrain"); back.Changed || back.Message != "n2 was not drained" {
		t.Errorf("undrain of what is not drained: %+v", back)
	}
	if leaving := stand("n3", "decommission"); leaving.Copies != 9 || leaving.Standing != api.StandingLeaving {
		t.Errorf("decommission: %+v", leaving)
	}
	for path, says := range map[string]string{
		"n3/undrain":   "use recommission",
		"n3/drain":     "already being decommissioned",
		"n9/drain":     "the cluster has n1, n2, n3, n4",
		"n1/drian":     `Did you mean "drain"`,
		"n1/drain?x=1": "there is no parameter",
	} {
		if p := n.problem(n.do(http.MethodPost, "/v1/members/"+path, "")); !strings.Contains(p.Message, says) {
			t.Errorf("%s: %q does not say %q", path, p.Message, says)
		}
	}
	if back := stand("n3", "recommission"); !back.Changed || back.Standing != "" {
		t.Errorf("recommission: %+v", back)
	}
	if a := n.do(http.MethodGet, "/v1/members/n1/drain", ""); a.status != http.StatusOK ||
		!strings.Contains(a.body, `"command":"ringmaster node drain n1"`) {
		t.Errorf("GET describes the consequences: %d %s", a.status, a.body)
	}
	if a := n.do(http.MethodDelete, "/v1/members/n1/drain", ""); a.status != http.StatusMethodNotAllowed ||
		a.header.Get("Allow") != "GET, POST" {
		t.Errorf("DELETE: %d %v", a.status, a.header)
	}
}

// A node's own table lags behind a decision. The next decision must still see the new state.
func TestDecisionsUseTheNewestTable(t *testing.T) {
	n := startRing(t)
	n.engine.lags = n.engine.table
	decide := func(decision string) api.StandView {
		t.Helper()
		return decode[api.StandView](t, n.do(http.MethodPost, "/v1/members/n2/"+decision, ""))
	}
	first := decide("drain")
	if again := decide("drain"); !first.Changed || again.Changed {
		t.Errorf("drain: %+v, then %+v", first, again)
	}
	first = decide("undrain")
	if again := decide("undrain"); !first.Changed || again.Changed {
		t.Errorf("undrain: %+v, then %+v", first, again)
	}
}

func TestFormerMembersAreExplained(t *testing.T) {
	n := startRing(t)
	n.engine.table.Former = []*messages.FormerMember{{NodeId: "01n7", Name: "n7", Reason: "decommissioned"}}
	p := n.problem(n.do(http.MethodPost, "/v1/members/n7/drain", ""))
	if !strings.Contains(p.Message, "no longer a member: decommissioned") {
		t.Error(p.Message)
	}
}

// A node that gossip knows is not unknown: it is about to become a member.
func TestFutureMembersAreExplained(t *testing.T) {
	n := startRing(t)
	n.engine.view = func(s *api.Status) {
		s.Members = append(s.Members, api.MemberStatus{Name: "n5", State: "alive"}, api.MemberStatus{Name: "n6", State: "failed"})
	}
	if a := n.do(http.MethodPost, "/v1/members/n5/drain", ""); a.status != http.StatusServiceUnavailable ||
		!strings.Contains(a.body, "not a member yet") {
		t.Errorf("n5: %d %s", a.status, a.body)
	}
	if a := n.do(http.MethodPost, "/v1/members/n6/drain", ""); a.status != http.StatusNotFound {
		t.Errorf("n6: %d %s", a.status, a.body)
	}
}

// Clients get the errors of the ring owner.
func TestErrorsOfTheRingOwner(t *testing.T) {
	n := startRing(t)
	n.engine.err = actors.Reject("impossible", "3 copies are wanted, and 2 nodes would be left; add a node first")
	a := n.do(http.MethodPost, "/v1/members/n1/decommission", "")
	if p := n.problem(a); a.status != http.StatusUnprocessableEntity ||
		p.Rejection.Code != "impossible" || !strings.Contains(p.Message, "add a node first") {
		t.Errorf("%d %+v", a.status, p)
	}
	n.engine.err = &actors.Error{Code: messages.Code_CODE_UNAVAILABLE, Message: "the ring has no owner now"}
	for _, path := range []string{"/v1/rebalance", "/v1/rebalance/plan"} {
		if a := n.do(http.MethodGet, path, ""); a.status != http.StatusServiceUnavailable || !strings.Contains(a.body, "no owner") {
			t.Errorf("%s: %d %s", path, a.status, a.body)
		}
	}
}

func ringEvent(t *testing.T, kind, text string) []byte {
	t.Helper()
	partition := uint64(7)
	payload, err := proto.Marshal(&messages.RingEvent{Kind: kind, Text: text, Node: "n4", Epoch: 2, Partition: &partition})
	if err != nil {
		t.Fatal(err)
	}
	return payload
}

func TestRingEventsOfNodeAndPartition(t *testing.T) {
	n := startRing(t)
	for _, e := range []*messages.RingEvent{
		{Text: "a", Node: "n1", Partition: new(uint64(7))},
		{Text: "b", Node: "n2", Partition: new(uint64(7))},
		{Text: "c", Node: "n2", Partition: new(uint64(0))},
		{Text: "d", Node: "n2"},
		{Text: "e"},
	} {
		payload, err := proto.Marshal(e)
		if err != nil {
			t.Fatal(err)
		}
		n.engine.feeds.emit(ring.SystemKind, ring.TableKey, "ringmaster.RingEvent", payload)
	}
	for query, want := range map[string]string{
		"": "abcde", "node=n2": "bcd", "partition=7": "ab", "partition=0": "c",
		"node=n2&partition=7": "b", "node=n3": "", "partition=8": "",
		"until=2000-01-01T00:00:00Z": "",
	} {
		got := ""
		for _, e := range decode[api.RingEventsView](t, n.do(http.MethodGet, "/v1/events?"+query, "")).Events {
			got += e.Text
		}
		if got != want {
			t.Errorf("%q: got %q, want %q", query, got, want)
		}
	}
	if e := n.watch("/v1/events/watch?from=start&node=n2&partition=0").event(); !strings.Contains(e.data, `"text":"c"`) {
		t.Errorf("watch: %+v", e)
	}
}

func TestRingEvents(t *testing.T) {
	n := startRing(t)
	emit := func(kind, text string) {
		n.engine.feeds.emit(ring.SystemKind, ring.TableKey, "ringmaster.RingEvent", ringEvent(t, kind, text))
	}
	emit("member-joined", "n4 joined")
	emit("move-started", "partition 7 moves to n4")
	emit("standing", "n2 is drained")
	texts := func(v api.RingEventsView) (out []string) {
		for _, e := range v.Events {
			out = append(out, e.Text)
		}
		return out
	}
	all := decode[api.RingEventsView](t, n.do(http.MethodGet, "/v1/events", ""))
	if diff := cmp.Diff([]string{"n4 joined", "partition 7 moves to n4", "n2 is drained"}, texts(all)); diff != "" || all.More {
		t.Fatal(diff)
	}
	if e := all.Events[1]; e.Type != "move-started" || e.Partition == nil || *e.Partition != 7 || e.Node != "n4" || e.Epoch != 2 {
		t.Errorf("%+v", e)
	}
	moves := decode[api.RingEventsView](t, n.do(http.MethodGet, "/v1/events?type=move,standing", ""))
	if diff := cmp.Diff([]string{"partition 7 moves to n4", "n2 is drained"}, texts(moves)); diff != "" {
		t.Error(diff)
	}
	one := decode[api.RingEventsView](t, n.do(http.MethodGet, "/v1/events?limit=1", ""))
	rest := decode[api.RingEventsView](t, n.do(http.MethodGet, "/v1/events?from="+one.Next, ""))
	if !one.More || len(one.Events) != 1 || rest.More || len(rest.Events) != 2 {
		t.Errorf("in pages: %+v, then %+v", one, rest)
	}
	if none := decode[api.RingEventsView](t, n.do(http.MethodGet, "/v1/events?since=2999-01-01T00:00:00Z", "")); len(none.Events) != 0 {
		t.Errorf("of the future: %+v", none)
	}
	for path, says := range map[string]string{
		"/v1/events?since=soon": "neither an age", "/v1/events?limit=0": "between 1 and", "/v1/events?form=x": `Did you mean "from"`,
		"/v1/events?from=x": "position",
	} {
		if p := n.problem(n.do(http.MethodGet, path, "")); !strings.Contains(p.Message, says) {
			t.Errorf("%s: %q", path, p.Message)
		}
	}

	// The stream continues where the page ended.
	stream := n.watch("/v1/events/watch?type=move&from=" + one.Next)
	if e := stream.event(); !strings.Contains(e.data, "partition 7 moves to n4") {
		t.Errorf("%+v", e)
	}
	emit("standing", "n2 takes part again")
	emit("move-settled", "partition 7 is on n4")
	if e := stream.event(); !strings.Contains(e.data, "partition 7 is on n4") || e.id == "" {
		t.Errorf("%+v", e)
	}
}
