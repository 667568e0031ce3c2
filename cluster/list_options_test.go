package cluster

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/actorstest"
	"github.com/ringmaster/ringmaster/examples/users/userspb"
	"github.com/ringmaster/ringmaster/internal/dev/testkit"
)

func uuidOf(n int) string { return fmt.Sprintf("00000000-0000-4000-8000-%012d", n) }

// emailIn returns a filter with n quoted UUIDs.
func emailIn(n int) string {
	values := make([]string, n)
	for i := range values {
		values[i] = fmt.Sprintf("%q", uuidOf(2*i))
	}
	return "email in (" + strings.Join(values, ", ") + ")"
}

func TestListOptionsEqualActorstest(t *testing.T) {
	testkit.Slow(t)
	inVirtualTime(t, testListOptionsEqualActorstest)
}

func testListOptionsEqualActorstest(t *testing.T) {
	declared := []actors.Option{actors.Index("country", "age"), actors.Index("age"), actors.Index("email", "age")}
	p := startProfiles(t, 3, declared...)
	world := actorstest.New(t, profile("profile", declared...))
	rng := rand.New(rand.NewPCG(1, 2))
	for i := range 70 {
		key := []string{"p", "p", "p", "{a}/", "{ab}/"}[i%5] + fmt.Sprint(i)
		state := &userspb.User{Country: []string{"AU", "FR", "NZ"}[rng.IntN(3)], Age: rng.Int32N(9), Email: new(uuidOf(rng.IntN(40)))}
		for _, c := range []actors.Client{p.client, world} {
			if _, err := setProfile("profile").Call(within(t, patience), c, key, state); err != nil {
				t.Fatal(err)
			}
		}
	}
	for _, filter := range []string{"country = NZ", "age = 1", "email = a"} {
		waitFor(t, "the index for "+filter, func() bool {
			_, err := actors.CountWhere(within(t, patience), p.client, "profile", filter)
			return err == nil
		})
	}
	listers := p.listers()
	delete(listers, "Search") // it lacks these options
	for _, q := range []actors.ListQuery{
		{},
		{First: "p2"},
		{Last: "p41"},
		{First: "p11", Last: "p5"},
		{First: "p12", Last: "p12"},
		{First: "p13", Last: "p14"},
		{Prefix: "p1", First: "p11", Last: "p4"},
		{Prefix: "p1", First: "p2"},
		{Prefix: "{a}"},
		{Prefix: "{a"},
		{Prefix: "{ab}/", Last: "{ab}/4"},
		{OrderBy: "age"},
		{OrderBy: "country"},
		{OrderBy: "country, age"},
		{OrderBy: "age", Where: "age > 3"},
		{OrderBy: "age", Where: "country = NZ"},
		{OrderBy: "age", Where: "country in (NZ, AU) and age != 4"},
		{OrderBy: "age", Where: "country in ()"},
		{OrderBy: "country", Where: "country in (NZ, AU)"},
		{Where: emailIn(1000)},
	} {
		q.Kind = "profile"
		for _, q.Descending = range []bool{false, true} {
			for _, q.Offset = range []int{0, 1 + rng.IntN(10), 11 + rng.IntN(58), 70} {
				q.Limit = 5 + rng.IntN(30)
				q.States = rng.IntN(2) > 0
				q.WithTotal = rng.IntN(3) > 0
				comparePages(t, world, listers, q)
			}
		}
		q.Offset, q.States, q.CountOnly = 0, false, true
		comparePages(t, world, listers, q)
	}
	compareListErrors(t, world, listers)
}

// compareListErrors checks that all clients get the errors of the world.
func compareListErrors(t *testing.T, world *actorstest.World, listers map[string]lister) {
	for _, q := range []actors.ListQuery{
		{OrderBy: "visits"},
		{OrderBy: "nothing"},
		{OrderBy: "age desc"},
		{OrderBy: "age", Where: "country != NZ"},
		{OrderBy: "age", Prefix: "p"},
		{OrderBy: "age", After: "p1"},
		{Where: "age = 1", Last: "p"},
		{First: "b", Last: "a"},
		{First: "a\x00"},
		{Offset: 1, After: "p"},
		{Offset: 1, CountOnly: true},
		{Where: emailIn(1001)},
		{Where: emailIn(1250)},
	} {
		q.Kind, q.Limit = "profile", 10
		_, err := world.ListActors(t.Context(), q)
		want, ok := errors.AsType[*actors.Error](err)
		if !ok {
			t.Fatalf("%.300s: actorstest returns %v", fmt.Sprint(q), err)
		}
		for name, list := range listers {
			_, err := list(within(t, patience), q)
			got := fmt.Sprint(err)
			// Over HTTP and gRPC, the text starts with the code.
			sameCode := actors.CodeOf(err) == want.Code || strings.HasPrefix(got, actors.CodeName(want.Code))
			if !sameCode || !strings.Contains(got, want.Message) {
				t.Errorf("%s, %.300s:\ngot  %v\nwant %v", name, fmt.Sprint(q), err, want)
			}
		}
	}
}
