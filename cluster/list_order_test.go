package cluster

import (
	"cmp"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/actorstest"
	"github.com/ringmaster/ringmaster/examples/users/userspb"
)

// indexedProfiles has the same actors in a cluster and in actorstest.
type indexedProfiles struct {
	*profiles
	world   *actorstest.World
	listers map[string]lister
	states  map[string]*userspb.User
}

func startIndexedProfiles(t *testing.T) *indexedProfiles {
	declared := []actors.Option{actors.Index("email", "country"), actors.Index("age", "email")}
	p := &indexedProfiles{
		profiles: startProfiles(t, 1, declared...), world: actorstest.New(t, profile("profile", declared...)),
		states: map[string]*userspb.User{},
	}
	all := p.profiles.listers()
	p.listers = map[string]lister{"actorstest": p.world.ListActors, "link": all["link"], "HTTP": all["HTTP"]}
	waitFor(t, "the indexes", func() bool {
		_, byEmail := actors.CountWhere(within(t, patience), p.client, "profile", "email = a")
		_, byAge := actors.CountWhere(within(t, patience), p.client, "profile", "age = 1")
		return byEmail == nil && byAge == nil
	})
	return p
}

func (p *indexedProfiles) set(key string, state *userspb.User) {
	p.states[key] = state
	for _, c := range []actors.Client{p.client, p.world} {
		if _, err := setProfile("profile").Call(within(p.t, patience), c, key, state); err != nil {
			p.t.Fatal(err)
		}
	}
}

// keys returns the keys on all pages from that of a query on.
func (p *indexedProfiles) keys(list lister, q actors.ListQuery) (keys []string) {
	for q.Kind = "profile"; ; {
		page, err := list(within(p.t, patience), q)
		if err != nil {
			p.t.Fatalf("%.200s: %v", fmt.Sprintf("%+v", q), err)
		}
		if (q.WithTotal && page.Total != uint64(len(p.states))) || len(page.Actors) > q.Limit {
			p.t.Errorf("%.200s: %d actors of %d", fmt.Sprintf("%+v", q), len(page.Actors), page.Total)
		}
		for _, a := range page.Actors {
			keys = append(keys, a.GetKey())
		}
		q.After, q.Offset = page.Next, 0
		if q.After == "" {
			return keys
		}
	}
}

func TestLongStringsAreSorted(t *testing.T) { inVirtualTime(t, testLongStringsAreSorted) }

func testLongStringsAreSorted(t *testing.T) {
	p := startIndexedProfiles(t)
	rng := rand.New(rand.NewPCG(1, 2))
	text := func() string {
		start := []string{"a", strings.Repeat("b", 512), strings.Repeat("b", 513), strings.Repeat("c\x00", 400)}[rng.IntN(4)]
		return start + []string{"", "\x00", "x", "xy", "y", "z"}[rng.IntN(6)]
	}
	for i := range 40 {
		p.set(fmt.Sprint("p", i), &userspb.User{Email: new(text()), Country: text(), Age: rng.Int32N(2)})
	}
	byEmail := func(a, b *userspb.User) int { return strings.Compare(a.GetEmail(), b.GetEmail()) }
	for _, test := range []struct {
		q       actors.ListQuery
		compare func(a, b *userspb.User) int
	}{
		{actors.ListQuery{OrderBy: "email"}, func(a, b *userspb.User) int {
			return cmp.Or(byEmail(a, b), cmp.Compare(a.Country, b.Country))
		}},
		{actors.ListQuery{OrderBy: "age"}, func(a, b *userspb.User) int { return cmp.Or(cmp.Compare(a.Age, b.Age), byEmail(a, b)) }},
		{actors.ListQuery{Where: "age in (0, 1)"}, byEmail},
	} {
		q := test.q
		want := slices.SortedFunc(maps.Keys(p.states), func(a, b string) int {
			return cmp.Or(test.compare(p.states[a], p.states[b]), cmp.Compare(a, b))
		})
		for _, q.Descending = range []bool{false, true} {
			for _, q.Limit = range []int{1, 3, 7, 100} {
				q.Offset = rng.IntN(2) * rng.IntN(len(want)+1)
				q.States = rng.IntN(2) > 0
				q.WithTotal = q.Limit > 3
				for name, list := range p.listers {
					if got := p.keys(list, q); !slices.Equal(got, want[q.Offset:]) {
						t.Errorf("%s, %+v:\ngot  %v\nwant %v", name, q, got, want[q.Offset:])
					}
				}
			}
			slices.Reverse(want)
		}
	}
}

// The tied actors take several steps to read, and their states several pages. One of them moves between two pages.
func TestPagesOfTiedActorsLoseNoOther(t *testing.T) {
	inVirtualTime(t, testPagesOfTiedActorsLoseNoOther)
}

func testPagesOfTiedActorsLoseNoOther(t *testing.T) {
	p := startIndexedProfiles(t)
	var want []string
	for i := range 230 {
		want = append(want, fmt.Sprint("p", 999-i))
		state := &userspb.User{Email: new(fmt.Sprintf("%0600d", i))}
		if i%50 == 20 {
			state.Country = strings.Repeat("x", 900<<10)
		}
		p.set(want[i], state)
	}
	cursors := map[string]string{}
	for name, list := range p.listers {
		page, err := list(within(t, patience), actors.ListQuery{Kind: "profile", OrderBy: "email", Limit: 10})
		if err != nil {
			t.Fatal(err)
		}
		cursors[name] = page.Next
	}
	p.set(want[9], &userspb.User{})
	for name, list := range p.listers {
		rest := actors.ListQuery{OrderBy: "email", Limit: 150, After: cursors[name], States: true}
		if got := p.keys(list, rest); !slices.Equal(got, want[10:]) {
			t.Errorf("%s:\ngot  %v\nwant %v", name, got, want[10:])
		}
	}
}

func TestCursorOfAnIndexIsNoKey(t *testing.T) { inVirtualTime(t, testCursorOfAnIndexIsNoKey) }

func testCursorOfAnIndexIsNoKey(t *testing.T) {
	p := startIndexedProfiles(t)
	// These keys have the form of cursors.
	keys := []string{"AAAAAAAAAAABAAAAAGE", "AAAAAAAAAAABAAAAAGI", "AAAAAAAAAAABAAAAAGM"}
	for i, key := range keys {
		p.set(key, &userspb.User{Age: int32(i % 2), Email: new(strings.Repeat("a", 600))})
	}
	for name, list := range p.listers {
		for _, q := range []actors.ListQuery{{Where: "age >= 0", Descending: true}, {Where: "age in (0, 1)"}, {OrderBy: "email"}} {
			q.Kind, q.Limit = "profile", 1
			page, err := list(within(t, patience), q)
			if err != nil {
				t.Fatal(err)
			}
			_, err = list(within(t, patience), actors.ListQuery{Kind: "profile", After: page.Next, Limit: 1})
			if err == nil || !strings.Contains(err.Error(), "not a key") {
				t.Errorf("%s, after the cursor of %+v: %v", name, q, err)
			}
		}
		if got := p.keys(list, actors.ListQuery{Limit: 1}); !slices.Equal(got, keys) {
			t.Errorf("%s lists %v", name, got)
		}
	}
}
