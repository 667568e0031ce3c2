package cluster

import (
	"errors"
	"fmt"
	"net/http"
	"os"
	"strings"
	"sync/atomic"
	"testing"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/cluster/access"
	pb "github.com/ringmaster/ringmaster/examples/counter/counterpb"
	"github.com/ringmaster/ringmaster/examples/users/userspb"
	"github.com/ringmaster/ringmaster/internal/dev/testkit"
	"github.com/ringmaster/ringmaster/messages"
)

// replacing returns the step that gives an actor a state and no bucket entries.
func replacing(state proto.Message, version uint64) *messages.PutStep {
	data, _ := proto.Marshal(state)
	return &messages.PutStep{State: data, BehaviorVersion: version, Replace: true, ToEnd: true}
}

func putStep(t *testing.T, c actors.Client, method, actor, idempotencyKey string, step *messages.PutStep) (*messages.PutResult, error) {
	t.Helper()
	kind, key, _ := strings.Cut(actor, "/")
	payload, _ := proto.Marshal(step)
	reply, err := c.Invoke(within(t, patience), actors.Invocation{
		Actor: actors.ActorID{Kind: kind, Key: key}, Method: method,
		Query: method == messages.MethodCompare, Payload: payload, IdempotencyKey: idempotencyKey,
	})
	result := &messages.PutResult{}
	return result, errors.Join(err, proto.Unmarshal(reply, result))
}

func mustPut(t *testing.T, c actors.Client, actor string, step *messages.PutStep) *messages.PutResult {
	t.Helper()
	result, err := putStep(t, c, messages.MethodPut, actor, "", step)
	if err != nil {
		t.Fatal(err)
	}
	return result
}

func TestPutIsAnOrdinaryTurn(t *testing.T) {
	testkit.Slow(t)
	inVirtualTime(t, testPutIsAnOrdinaryTurn)
}

func testPutIsAnOrdinaryTurn(t *testing.T) {
	cfg := testConfig(t)
	cfg.Dir = t.TempDir()
	cfg.Behaviors = []*actors.Behavior{
		feed(), aged(2, &atomic.Int64{}), profile("profile", actors.Index("age")), reviewBehavior(),
	}
	p := &profiles{Local: startLocal(t, 1, cfg), t: t, dir: cfg.Dir, ages: map[string]int{}}
	p.client = dialParcels(t, p.Addrs())
	c := p.client
	ctx := within(t, patience)

	for round := range 2 {
		for i := range 12 {
			key := fmt.Sprint("u", i)
			p.ages[key] = (i + 7*round) % 11
			got := mustPut(t, c, "profile/"+key, replacing(&userspb.User{Age: int32(p.ages[key])}, 0))
			if got.GetCreated() != (round == 0) {
				t.Errorf("%s in round %d: %v", key, round, got)
			}
		}
		p.await("age")
	}

	// Buckets are replaced and timers stay. A repeated request does not undo the commands after it.
	tell(t, c, "f", 1)
	tell(t, c, "f", 2)
	step := replacing(&pb.Counter{Value: 40}, 0)
	step.Entries = []*messages.BucketWrite{{Bucket: "numbers", Key: []byte("9")}}
	for range 2 {
		if got, err := putStep(t, c, messages.MethodPut, "feed/f", "once", step); err != nil ||
			got.GetWritten() != 1 || got.GetRemoved() != 2 {
			t.Fatalf("got %v, %v", got, err)
		}
		if stored, err := c.ReadActor(ctx, actors.ActorID{Kind: "feed", Key: "f"}); err != nil || len(stored.GetTimers()) != 1 {
			t.Fatalf("got %v, %v", stored, err)
		}
		tell(t, c, "f", 5)
	}
	if state, stored, err := actors.Inspect[*pb.Counter](ctx, c, "feed", "f"); err != nil ||
		state.GetValue() != 50 || stored.GetBuckets()[0].GetEntries() != 2 {
		t.Errorf("got %v, %v", stored, err)
	}

	// An older state is stored as it is, and upgraded for handlers and live queries.
	next := pull(t, agedGet.Live(ctx, c, "a", nil))
	if _, err := next(); err != nil {
		t.Fatal(err)
	}
	mustPut(t, c, "aged/a", replacing(wrapperspb.Int64(7), 1))
	if got, err := next(); err != nil || got.GetValue() != 7 {
		t.Errorf("the live query got %v, %v", got, err)
	}
	if state, stored, err := actors.Inspect[*wrapperspb.Int64Value](ctx, c, "aged", "a"); err != nil ||
		state.GetValue() != 7 || stored.GetBehaviorVersion() != 1 {
		t.Errorf("got %v, %v", stored, err)
	}
	if got, err := agedAdd.Call(ctx, c, "a", wrapperspb.Int64(1)); err != nil || got.GetValue() != 8 {
		t.Errorf("got %v, %v", got, err)
	}

	for actor, want := range map[string]string{"aged/a": "deploy a program with version 3", "review/c": "a run of a workflow"} {
		_, err := putStep(t, c, messages.MethodPut, actor, "", replacing(nil, 3))
		if actors.CodeOf(err) != actors.CodeInvalid || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", actor, err, want)
		}
	}
	if _, err := putStep(t, p.Nodes()[0].Client(), messages.MethodPut, actors.SubscriptionKind+"/x", "", replacing(nil, 0)); err == nil {
		t.Error("the cluster's own actor was replaced")
	}

	// After a rollback, the actor is refused until it is replaced.
	p.setBehaviors("n1", aged(1, &atomic.Int64{}))
	if err := errors.Join(p.Kill(), p.Restart(t.Context(), "n1")); err != nil {
		t.Fatal(err)
	}
	if _, err := agedGet.Call(ctx, c, "a", nil); err == nil {
		t.Error("version 1 has read a state of version 2")
	}
	step = replacing(wrapperspb.Int64(3), 1)
	if got, err := putStep(t, c, messages.MethodCompare, "aged/a", "", step); err != nil || got.GetCreated() || !got.GetStateChanged() {
		t.Errorf("got %v, %v", got, err)
	}
	if got := mustPut(t, c, "aged/a", &messages.PutStep{}); !got.GetExists() {
		t.Errorf("without replace: %v", got)
	}
	mustPut(t, c, "aged/a", step)
	if got, err := agedAdd.Call(ctx, c, "a", wrapperspb.Int64(1)); err != nil || got.GetValue() != 4 {
		t.Errorf("got %v, %v", got, err)
	}
	if _, violations := p.audit(); len(violations) > 0 {
		t.Error(violations)
	}
}

func TestOnlyAdminsPut(t *testing.T) {
	testkit.Slow(t)
	inVirtualTime(t, testOnlyAdminsPut)
}

func testOnlyAdminsPut(t *testing.T) {
	s := startSite(t, 1, nil)
	step := replacing(wrapperspb.String("rewritten"), 0)
	for _, token := range []string{
		"backend", s.login("alice", nil), s.login("alice", map[string]any{"groups": []string{"members"}}), s.ticket("alice", "alice", 0),
	} {
		link := s.dial(token)
		for _, method := range []string{messages.MethodPut, messages.MethodCompare} {
			if _, err := putStep(t, link, method, "diary/alice", "", step); actors.CodeOf(err) != actors.CodeForbidden {
				t.Errorf("%s over a link: %v", method, err)
			}
			status, text := s.do(token, httpRequest("POST "+diaries+"alice/"+method, "{}"))
			if status != http.StatusForbidden && status != http.StatusNotFound {
				t.Errorf("%s over HTTP: %d %s", method, status, text)
			}
		}
	}
	if got := mustPut(t, s.dial("admin"), "diary/alice", step); !got.GetCreated() {
		t.Errorf("got %v", got)
	}
}

// A node of an older release would not check who calls.
func TestPutWaitsForFinalizedUpgrade(t *testing.T) {
	inVirtualTime(t, testPutWaitsForFinalizedUpgrade)
}

func testPutWaitsForFinalizedUpgrade(t *testing.T) {
	cfg := testConfig(t)
	cfg.level = new(uint32(ring.Level2))
	n := startNode(t, cfg)
	await(t, "the node to be ready", n.Ready())
	_, err := putStep(t, n.Client(), messages.MethodPut, "counter/a", "", replacing(nil, 0))
	if err == nil || !strings.Contains(err.Error(), "upgrade finalize") {
		t.Errorf("got %v", err)
	}
}

// creatingBoth returns a step that creates its actor and another counter, if neither exists.
func creatingBoth(other string) *messages.PutStep {
	step := &messages.PutStep{Patch: &messages.PutPatch{}, Undoes: "1.1"}
	payload, _ := proto.Marshal(step)
	step.Together = []*messages.Send{{Kind: "counter", Key: other, Payload: payload}}
	return step
}

func TestPutsTakeEffectTogether(t *testing.T) {
	inVirtualTime(t, testPutsTakeEffectTogether)
}

func testPutsTakeEffectTogether(t *testing.T) {
	n := startNode(t, testConfig(t))
	await(t, "the node to be ready", n.Ready())
	c := n.Client()
	mustPut(t, c, "counter/a", creatingBoth("b"))
	if _, err := putStep(t, c, messages.MethodPut, "counter/c", "", creatingBoth("b")); actors.CodeOf(err) != actors.CodeRejected {
		t.Errorf("with an actor that exists: got %v, want a conflict", err)
	}
	nested := creatingBoth("d")
	plain := creatingBoth("d")
	nested.Together[0].Payload, _ = proto.Marshal(creatingBoth("e"))
	plain.Together[0].Payload = nil
	for name, step := range map[string]*messages.PutStep{"nested": nested, "no patch": plain, "twice": creatingBoth("c")} {
		if _, err := putStep(t, c, messages.MethodPut, "counter/c", "", step); actors.CodeOf(err) != actors.CodeInvalid {
			t.Errorf("%s: got %v, want it to be invalid", name, err)
		}
	}
	mustPut(t, c, "counter/c", creatingBoth("d")) // no failed step has created either
}

func TestPutsTogetherNeedLevel5(t *testing.T) {
	inVirtualTime(t, testPutsTogetherNeedLevel5)
}

func testPutsTogetherNeedLevel5(t *testing.T) {
	cfg := testConfig(t)
	cfg.level = new(uint32(ring.Level4))
	n := startNode(t, cfg)
	await(t, "the node to be ready", n.Ready())
	_, err := putStep(t, n.Client(), messages.MethodPut, "counter/a", "", creatingBoth("b"))
	if err == nil || !strings.Contains(err.Error(), "upgrade finalize") {
		t.Errorf("got %v", err)
	}
}

// startSiteWithDiarist starts a node with an admin of all kinds, and one of diaries.
func startSiteWithDiarist(t *testing.T) *site {
	return startSite(t, 1, func(cfg *Config) {
		const rules = "revision: 1\ntokens:\n  - {name: admin, hash: %q, role: admin}\n" +
			"  - {name: diarist, hash: %q, role: admin, kinds: [diary]}\n"
		text := fmt.Appendf(nil, rules, access.HashOf("admin"), access.HashOf("diarist"))
		if err := os.WriteFile(cfg.AccessFile, text, 0o600); err != nil {
			t.Fatal(err)
		}
	})
}

func TestPutsTogetherNeedAccessToEachKind(t *testing.T) {
	inVirtualTime(t, testPutsTogetherNeedAccessToEachKind)
}

func testPutsTogetherNeedAccessToEachKind(t *testing.T) {
	link := startSiteWithDiarist(t).dial("diarist")
	step := creatingBoth("b")
	step.Together[0].Kind = "cart"
	if _, err := putStep(t, link, messages.MethodPut, "diary/a", "", step); actors.CodeOf(err) != actors.CodeForbidden {
		t.Errorf("with another kind: got %v, want it to be forbidden", err)
	}
	step.Together[0].Kind = "diary"
	mustPut(t, link, "diary/a", step)
}

func TestPutsAboutRelationsNeedAccessToAllKinds(t *testing.T) {
	inVirtualTime(t, testPutsAboutRelationsNeedAccessToAllKinds)
}

func testPutsAboutRelationsNeedAccessToAllKinds(t *testing.T) {
	s := startSiteWithDiarist(t)
	mustPut(t, s.dial("diarist"), "diary/a", replacing(nil, 0))
	for method, step := range map[string]*messages.PutStep{
		messages.MethodCompare: {ListRelations: true},
		messages.MethodPut:     {Relate: &messages.OwnRelation{Bucket: "~watched", Key: "cart/b", Method: "Renamed"}},
	} {
		if _, err := putStep(t, s.dial("diarist"), method, "diary/a", "", step); actors.CodeOf(err) != actors.CodeForbidden {
			t.Errorf("%v: got %v, want it to be forbidden", step, err)
		}
		_, err := putStep(t, s.dial("admin"), method, "diary/a", "", step)
		if lacksCommand := step.Relate != nil; lacksCommand != (err != nil) || actors.CodeOf(err) == actors.CodeForbidden {
			t.Errorf("%v as admin: got %v", step, err)
		}
	}
}
