package cluster

import (
	"context"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"net/http"
	"net/url"
	"os"
	"slices"
	"strings"
	"testing"

	"connectrpc.com/connect"
	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/actorstest"
	"github.com/ringmaster/ringmaster/cluster/access"
	"github.com/ringmaster/ringmaster/cluster/api"
	"github.com/ringmaster/ringmaster/examples/users/userspb"
	"github.com/ringmaster/ringmaster/internal/dev/testkit"
	"github.com/ringmaster/ringmaster/internal/sched"
	"github.com/ringmaster/ringmaster/messages"
)

type lister func(context.Context, actors.ListQuery) (*actors.ListPage, error)

func httpLister(t *testing.T, web *http.Client, addr string) lister {
	return func(_ context.Context, q actors.ListQuery) (*actors.ListPage, error) {
		query := url.Values{
			"prefix": {q.Prefix}, "after": {q.After}, "limit": {fmt.Sprint(q.Limit)},
			"states": {fmt.Sprint(q.States)}, "count": {fmt.Sprint(q.CountOnly)},
			"order": {map[bool]string{false: "asc", true: "desc"}[q.Descending]},
		}
		if q.Where != "" {
			query.Set("where", q.Where)
		}
		query.Set("order_by", q.OrderBy)
		query.Set("first", q.First)
		query.Set("last", q.Last)
		query.Set("offset", fmt.Sprint(q.Offset))
		query.Set("total", fmt.Sprint(q.WithTotal))
		response, err := web.Get("http://" + addr + "/v1/actors/" + q.Kind + "?" + query.Encode())
		if err != nil {
			return nil, err
		}
		defer response.Body.Close()
		var view struct {
			api.ListView
			Count         uint64
			Code, Message string
		}
		if err := json.NewDecoder(response.Body).Decode(&view); err != nil {
			t.Fatalf("%.500s: %s, %v", query.Encode(), response.Status, err)
		}
		if response.StatusCode != http.StatusOK {
			return nil, fmt.Errorf("%s: %s", view.Code, view.Message)
		}
		page := &actors.ListPage{Next: view.Next, Total: view.Count}
		if view.Total != nil {
			page.Total = *view.Total
		}
		for _, l := range view.Actors {
			a, state := &messages.ListedActor{
				Key: l.Key, Version: l.Version, StateBytes: l.StateBytes, BehaviorVersion: l.BehaviorVersion,
			}, &userspb.User{}
			if l.IndexedValues != nil {
				a.Values = l.Values
			}
			if l.ListedState != nil {
				if err := protojson.Unmarshal(l.State, state); err != nil {
					return nil, err
				}
				a.Outdated = l.Outdated
				a.State, _ = proto.MarshalOptions{Deterministic: true}.Marshal(state)
			}
			page.Actors = append(page.Actors, a)
		}
		return page, nil
	}
}

func grpcLister(web *http.Client, addr string) lister {
	search := connect.NewClient[messages.SearchRequest, messages.SearchResponse](web,
		"http://"+addr+"/ringmaster.ActorService/Search", connect.WithGRPC())
	return func(ctx context.Context, q actors.ListQuery) (*actors.ListPage, error) {
		got, err := search.CallUnary(ctx, connect.NewRequest(&messages.SearchRequest{
			Kind: q.Kind, Prefix: q.Prefix, Where: q.Where, After: q.After, Limit: uint32(q.Limit),
			Descending: q.Descending, States: q.States, Count: q.CountOnly,
		}))
		if err != nil {
			return nil, err
		}
		return &actors.ListPage{Actors: got.Msg.GetActors(), Next: got.Msg.GetNext(), Total: got.Msg.GetCount()}, nil
	}
}

func pageLister(web *http.Client, addr string, protocol ...connect.ClientOption) lister {
	page := connect.NewClient[messages.PageRequest, messages.PageResponse](web,
		"http://"+addr+"/ringmaster.ActorService/Page", protocol...)
	return func(ctx context.Context, q actors.ListQuery) (*actors.ListPage, error) {
		got, err := page.CallUnary(ctx, connect.NewRequest(&messages.PageRequest{
			Kind: q.Kind, Prefix: q.Prefix, Where: q.Where, After: q.After, Limit: uint32(q.Limit),
			Descending: q.Descending, States: q.States, Count: q.CountOnly,
			OrderBy: q.OrderBy, First: q.First, Last: q.Last, Offset: uint32(q.Offset), Total: q.WithTotal,
		}))
		if err != nil {
			return nil, err
		}
		return &actors.ListPage{Actors: got.Msg.GetActors(), Next: got.Msg.GetNext(), Total: got.Msg.GetCount()}, nil
	}
}

func (p *profiles) listers() map[string]lister {
	transport := &http.Transport{DialContext: sched.Dial, Protocols: new(http.Protocols)}
	transport.Protocols.SetUnencryptedHTTP2(true)
	p.t.Cleanup(transport.CloseIdleConnections)
	web := &http.Client{Transport: transport}
	http1 := &http.Client{Transport: &http.Transport{DialContext: sched.Dial}}
	p.t.Cleanup(http1.CloseIdleConnections)
	addr := p.Addrs()[0]
	return map[string]lister{
		"link": p.client.ListActors, "embedded": p.Nodes()[0].Client().ListActors,
		"HTTP": httpLister(p.t, web, addr), "HTTP/1.1": httpLister(p.t, http1, addr), "Search": grpcLister(web, addr),
		"Page": pageLister(web, addr, connect.WithGRPC()), "Page as JSON": pageLister(http1, addr, connect.WithProtoJSON()),
	}
}

// comparePages checks that all clients get the pages of the world, and returns their number.
func comparePages(t *testing.T, world *actorstest.World, listers map[string]lister, q actors.ListQuery) (pages int) {
	t.Helper()
	for pages == 0 || q.After != "" {
		want, err := world.ListActors(t.Context(), q)
		if err != nil {
			t.Fatal(err)
		}
		for name, list := range listers {
			got, err := list(within(t, patience), q)
			if err != nil || got.Next != want.Next || got.Total != want.Total ||
				!slices.EqualFunc(got.Actors, want.Actors, func(a, b *messages.ListedActor) bool { return proto.Equal(a, b) }) {
				t.Fatalf("%s, %.300s:\ngot  %.2000s, %v\nwant %.2000s", name, fmt.Sprintf("%+v", q), fmt.Sprint(got), err, fmt.Sprint(want))
			}
		}
		q.After, q.Offset, pages = want.Next, 0, pages+1
	}
	return pages
}

func TestAllClientsListAlike(t *testing.T) {
	testkit.Slow(t)
	inVirtualTime(t, testAllClientsListAlike)
}

func testAllClientsListAlike(t *testing.T) {
	declared := actors.Index("country", "age")
	p := startProfiles(t, 1, declared)
	world := actorstest.New(t, profile("profile", declared))
	rng := rand.New(rand.NewPCG(1, 1))
	set := func(key string, state *userspb.User) {
		for _, c := range []actors.Client{p.client, world} {
			if _, err := setProfile("profile").Call(within(t, patience), c, key, state); err != nil {
				t.Fatal(err)
			}
		}
	}
	for i := range 60 {
		set(fmt.Sprint("p", i), &userspb.User{
			Country: []string{"AU", "FR", "NZ"}[rng.IntN(3)], Age: rng.Int32N(9), PendingEmail: strings.Repeat("x", rng.IntN(3000)),
		})
	}
	waitFor(t, "the index", func() bool {
		_, err := actors.CountWhere(within(t, patience), p.client, "profile", "country = NZ")
		return err == nil
	})
	listers := p.listers()
	for _, q := range []actors.ListQuery{
		{},
		{Prefix: "p1"},
		{Where: "country = NZ"},
		{Where: "country != FR"},
		{Where: "country in ()"},
		{Where: "country in (NZ, AU)"},
		{Where: "country in (NZ, FR) and age != 4 and age > 1"},
		{Where: "country in (AU, FR) and age in (1, 5, 7)"},
	} {
		for _, q.Descending = range []bool{false, true} {
			q.Kind = "profile"
			q.Limit = 3 + rng.IntN(25)
			q.States = rng.IntN(3) > 0
			comparePages(t, world, listers, q)
		}
		q.States, q.CountOnly = false, true
		comparePages(t, world, listers, q)
	}
	for i := range 3 {
		set(fmt.Sprint("large", i), &userspb.User{Country: fmt.Sprint("L", i), PendingEmail: strings.Repeat("x", 800<<10)})
	}
	for _, q := range []actors.ListQuery{{Prefix: "large"}, {Where: "country in (L0, L1, L2)", Descending: true}} {
		q.Kind, q.Limit, q.States = "profile", 20, true
		if pages := comparePages(t, world, listers, q); pages != 2 {
			t.Errorf("%+v: three large states are on %d pages", q, pages)
		}
	}
}

func TestListsMarkStatesOfOlderVersions(t *testing.T) {
	testkit.Slow(t)
	inVirtualTime(t, testListsMarkStatesOfOlderVersions)
}

func testListsMarkStatesOfOlderVersions(t *testing.T) {
	p := startProfiles(t, 1)
	set := func(key string) {
		if _, err := setProfile("profile").Call(within(t, patience), p.Nodes()[0].Client(), key, &userspb.User{Age: 1}); err != nil {
			t.Fatal(err)
		}
	}
	set("old")
	if err := p.Stop(within(t, patience), "n1"); err != nil {
		t.Fatal(err)
	}
	p.setBehaviors("n1", profile("profile", actors.Version(2), actors.Upgrade(2, func(s *userspb.User) error { s.Age *= 12; return nil })))
	if err := p.Restart(t.Context(), "n1"); err != nil {
		t.Fatal(err)
	}
	ready(t, p.Local)
	set("new")
	page, err := actors.ListStates[*userspb.User](within(t, patience), p.Nodes()[0].Client(), actors.ListQuery{Kind: "profile"})
	if err != nil {
		t.Fatal(err)
	}
	var got []string
	for _, a := range page.Actors {
		got = append(got, fmt.Sprint(a.Key, " ", a.BehaviorVersion, a.Outdated, a.State.GetAge()))
	}
	if want := []string{"new 2 false 1", "old 1 true 1"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
	viaHTTP, err := p.listers()["HTTP"](t.Context(), actors.ListQuery{Kind: "profile", Prefix: "old", Limit: 1, States: true})
	if err != nil || !viaHTTP.Actors[0].GetOutdated() {
		t.Errorf("over HTTP: %v, %v", viaHTTP, err)
	}
}

func TestListedStatesNeedThePermissionToReadThem(t *testing.T) {
	inVirtualTime(t, testListedStatesNeedThePermissionToReadThem)
}

func testListedStatesNeedThePermissionToReadThem(t *testing.T) {
	s := startSite(t, 1, func(c *Config) {
		rules, err := os.ReadFile(c.AccessFile)
		if err == nil {
			viewer := fmt.Sprintf("tokens:\n  - {name: viewer, hash: %q, role: viewer}\n", access.HashOf("viewer"))
			err = os.WriteFile(c.AccessFile, []byte(strings.Replace(string(rules), "tokens:\n", viewer, 1)), 0o600)
		}
		if err != nil {
			t.Fatal(err)
		}
	})
	_, err := diaryWrite.Call(within(t, patience), s.Nodes()[0].Client(), "bob", wrapperspb.String(secretText))
	s.must(err)
	const list = "GET /v1/actors/diary?"
	s.expect("admin", httpRequest(list+"states=true", ""), http.StatusOK, secretText)
	s.expect("viewer", httpRequest(list+"order=desc&states=false", ""), http.StatusOK, `"behavior_version":1}]`)
	s.expect("viewer", httpRequest(list+"first=a&last=c&offset=1&total=true&order_by=", ""), http.StatusOK, `"total":1`)
	for _, query := range []string{
		"states=true", "states=1", "st%61tes=T", "order=desc&states=true&states=false", "order_by=value", "order_by=value&count=true",
	} {
		s.expect("viewer", httpRequest(list+query, ""), http.StatusForbidden, "")
	}
	for _, query := range []string{
		"states=false&states=true", "states=yes", "order=placed", "order_by=&order_by=value",
		"offset=-1", "offset=x", "offset=2147483648", "total=yes",
	} {
		s.expect("viewer", httpRequest(list+query, ""), http.StatusBadRequest, "")
	}
	s.expect("admin", httpRequest(list+"states=true&count=true", ""), http.StatusBadRequest, "a count has no states")
	search := rpcRequest("/ringmaster.ActorService/Search", `{"kind":"diary","states":true}`)
	s.expect("admin", search, http.StatusOK, "google.protobuf.StringValue")
	s.expect("viewer", search, http.StatusForbidden, "")
	s.expect("viewer", rpcRequest("/ringmaster.ActorService/Page", `{"kind":"diary","orderBy":"value"}`), http.StatusForbidden, "")
	s.expect("admin", httpRequest(list+"order_by=value&where=", ""), http.StatusBadRequest, "expected a condition")
	s.expect("admin", httpRequest(list+"order_by=value&partial=true", ""), http.StatusBadRequest, "either order_by or partial")
	link := s.dial("viewer")
	if page, err := link.ListActors(within(t, patience),
		actors.ListQuery{Kind: "diary", OrderBy: "value"}); actors.CodeOf(err) != messages.Code_CODE_FORBIDDEN {
		t.Errorf("an order over a link: %v, %v", page, err)
	}
	if page, err := link.ListActors(within(t, patience), actors.ListQuery{Kind: "diary", Descending: true}); err != nil ||
		len(page.Actors) != 1 || page.Actors[0].GetState() != nil {
		t.Errorf("a list over a link: %v, %v", page, err)
	}
	if page, err := link.ListActors(within(t, patience),
		actors.ListQuery{Kind: "diary", States: true}); actors.CodeOf(err) != messages.Code_CODE_FORBIDDEN {
		t.Errorf("states over a link: %v, %v", page, err)
	}
}
