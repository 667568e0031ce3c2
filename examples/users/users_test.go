package users_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/actorstest"
	"github.com/ringmaster/ringmaster/examples/users"
	pb "github.com/ringmaster/ringmaster/examples/users/userspb"
)

func find(t *testing.T, d actors.Directory, filter string, values ...any) string {
	t.Helper()
	var keys []string
	for a, err := range actors.Find(t.Context(), d, "user", filter, values...) {
		if err != nil {
			return actors.CodeName(actors.CodeOf(err))
		}
		keys = append(keys, a.GetKey())
	}
	return strings.Join(keys, " ")
}

func TestAddressHasOneOwner(t *testing.T) {
	w := actorstest.New(t, users.User(), users.Email())
	for _, step := range []struct{ user, email, owner string }{
		{"u1", "a@b.c", "u1"}, {"u2", " A@B.C", "u1"}, {"u1", "d@b.c", ""}, {"u2", "a@b.c", "u2"}, {"u2", "", ""},
	} {
		if _, err := users.SetEmail.Call(t.Context(), w, step.user, &pb.SetEmailRequest{Email: step.email}); err != nil {
			t.Fatal(err)
		}
		w.Settle()
		if got := find(t, w, "email = ?", "a@b.c"); got != step.owner {
			t.Errorf("after %+v: found %q", step, got)
		}
	}
}

func TestFindByCountryAndAge(t *testing.T) {
	w := actorstest.New(t, users.User(), users.Email())
	for key, age := range map[string]int32{"u1": 40, "u2": 17, "u3": 18} {
		if _, err := users.Update.Call(t.Context(), w, key, &pb.UpdateRequest{Country: "NZ", Age: age}); err != nil {
			t.Fatal(err)
		}
	}
	for _, test := range []struct {
		filter string
		values []any
		want   string
	}{
		{"country = ? and age >= ?", []any{"NZ", 18}, "u3 u1"},
		{"country = ?", []any{`NZ" and age > "0`}, ""},
		{"age = 18", nil, "not_found"},
		{"", nil, "invalid"},
		{"country = ?", nil, "invalid"},
		{"country = ?", []any{"NZ", 18}, "invalid"},
		{"country = ?", []any{new("NZ")}, "invalid"},
	} {
		if got := find(t, w, test.filter, test.values...); got != test.want {
			t.Errorf("%+v: got %q", test, got)
		}
	}
	q := actors.ListQuery{Kind: "user", Where: "country = NZ", Limit: 1}
	for _, age := range []string{"17", "18", "40"} {
		page, err := w.ListActors(t.Context(), q)
		if err != nil || !slices.Equal(page.Actors[0].GetValues(), []string{"NZ", age}) || (page.Next == "") != (age == "40") {
			t.Fatalf("the page of age %s: %v, %v", age, page, err)
		}
		q.After = page.Next
	}
}
