package kinds_test

import (
	"context"
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/actorstest"
	"github.com/ringmaster/ringmaster/cluster/sim"
	"github.com/ringmaster/ringmaster/examples/recipes/kinds"
	pb "github.com/ringmaster/ringmaster/examples/recipes/recipespb"
	"github.com/ringmaster/ringmaster/internal/dev/testkit"
)

var (
	members = []string{"m1", "m2", "m3", "m4", "m5"}
	names   = []string{"ann", "bob", "cy", "di"}
)

// owners returns the member of each name. It fails unless the members and the names agree at one moment.
func owners(ctx context.Context, c actors.Client) (map[string]string, error) {
	var reads []actors.AnyQuery
	profiles := map[string]*actors.BoundQuery[*pb.Member]{}
	claims := map[string]*actors.BoundQuery[*pb.Username]{}
	for _, member := range members {
		profiles[member] = kinds.Profile.Of(member, &pb.Empty{})
		reads = append(reads, profiles[member])
	}
	for _, name := range names {
		claims[name] = kinds.Owner.Of(name, &pb.Empty{})
		reads = append(reads, claims[name])
	}
	if err := actors.ReadTogether(ctx, c, reads...); err != nil {
		return nil, err
	}
	used, claimed := map[string]string{}, map[string]string{}
	for _, member := range members {
		if name := profiles[member].Reply.GetName(); name != "" {
			used[name] += member
		}
	}
	for _, name := range names {
		if member := claims[name].Reply.GetOwner(); member != "" {
			claimed[name] = member
		}
	}
	if !maps.Equal(used, claimed) {
		return nil, fmt.Errorf("the members have %v, but the claims are %v", used, claimed)
	}
	return used, nil
}

func wantOwners(t *testing.T, w *actorstest.World, want map[string]string) {
	t.Helper()
	if got, err := owners(t.Context(), w); err != nil || !maps.Equal(got, want) {
		t.Errorf("the owners are %v, %v; want %v", got, err, want)
	}
}

func TestTakenNameIsRejectedAndTheOldOneStays(t *testing.T) {
	w := actorstest.New(t, kinds.Member(), kinds.Username())
	call(t, w, kinds.SetName, "m1", &pb.SetNameRequest{Name: "Ann"})
	call(t, w, kinds.SetName, "m2", &pb.SetNameRequest{Name: "bob"})
	for _, member := range []string{"m2", "m3"} {
		_, err := kinds.SetName.Call(t.Context(), w, member, &pb.SetNameRequest{Name: "ANN"})
		wantRejection(t, err, "taken")
	}
	wantOwners(t, w, map[string]string{"ann": "m1", "bob": "m2"})
	if n, err := actors.Count(t.Context(), w, "member", ""); n != 2 || err != nil {
		t.Errorf("%d members, %v; a rejected name must not create one", n, err)
	}
}

func TestRenamingAndQuittingReleaseTheName(t *testing.T) {
	w := actorstest.New(t, kinds.Member(), kinds.Username())
	for _, name := range []string{"ann", "ann", "bob"} {
		call(t, w, kinds.SetName, "m1", &pb.SetNameRequest{Name: name})
		wantOwners(t, w, map[string]string{name: "m1"})
	}
	call(t, w, kinds.SetName, "m2", &pb.SetNameRequest{Name: "ann"})
	for range 2 {
		call(t, w, kinds.Quit, "m1", &pb.Empty{})
		wantOwners(t, w, map[string]string{"ann": "m2"})
	}
	call(t, w, kinds.SetName, "m3", &pb.SetNameRequest{Name: "bob"})
	wantOwners(t, w, map[string]string{"ann": "m2", "bob": "m3"})
}

func TestDuplicateNameIsAnsweredWith409(t *testing.T) {
	routes := kinds.NameRoutes(actorstest.New(t, kinds.Member(), kinds.Username()))
	for _, step := range []struct {
		member, name string
		want         int
	}{
		{"m1", "ann", http.StatusNoContent},
		{"m1", "ann", http.StatusNoContent},
		{"m2", "Ann", http.StatusConflict},
		{"m2", "a%20b", http.StatusBadRequest},
		{"m2", strings.Repeat("a", 33), http.StatusBadRequest},
		{"%00", "bob", http.StatusBadRequest},
		{"m1", "bob", http.StatusNoContent},
		{"m2", "Ann", http.StatusNoContent},
	} {
		got := httptest.NewRecorder()
		routes.ServeHTTP(got, httptest.NewRequestWithContext(t.Context(), http.MethodPut, "/members/"+step.member+"/name/"+step.name, nil))
		if got.Code != step.want {
			t.Errorf("%+v: got %d %s", step, got.Code, got.Body)
		}
	}
}

// Members compete for a few names, rename themselves and quit, while nodes crash and links break.
func TestNamesStayUniqueUnderFaults(t *testing.T) {
	testkit.Slow(t)
	agree := func(c *sim.Client) error {
		_, err := owners(c.Context(), c)
		return err
	}
	sim.EachSeed(t, 3, func(t *testing.T, cfg sim.Config) {
		cfg.Behaviors = []*actors.Behavior{kinds.Member(), kinds.Username()}
		granted, taken := 0, 0
		compete := func(c *sim.Client) {
			for ; c.Running(); c.Think() {
				member := members[c.Rand().IntN(len(members))]
				if c.Rand().IntN(4) == 0 {
					_, _ = kinds.Quit.Call(c.Context(), c, member, &pb.Empty{}) // the invariant holds for every outcome
					continue
				}
				_, err := kinds.SetName.Call(c.Context(), c, member, &pb.SetNameRequest{Name: names[c.Rand().IntN(len(names))]})
				if err == nil {
					granted++
				} else if actors.RejectionOf(err).GetCode() == "taken" {
					taken++
				}
			}
		}
		sim.Test(t, cfg, func(w *sim.World) {
			w.Invariant("members and names agree", 200*time.Millisecond, agree)
			w.Finally("members and names agree at the end", agree)
			for range 3 {
				w.Go(compete)
			}
			w.Sleep(30 * time.Second)
		})
		if granted < 5 || taken < 5 {
			t.Errorf("%d granted and %d rejected names are too few to prove anything", granted, taken)
		}
	})
}
