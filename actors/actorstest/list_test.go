package actorstest_test

import (
	"fmt"
	"strings"
	"testing"

	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/actorstest"
)

func TestListOptions(t *testing.T) {
	type number = *wrapperspb.Int64Value
	set := actors.NewCommand[number, number]("score", "Set")
	onSet := actors.On(set, func(tx *actors.Tx[number], n number) (number, error) {
		tx.State.Value = n.GetValue()
		return n, nil
	})
	w := actorstest.New(t, actors.Define("score", actors.Index("value"), onSet))
	for key, value := range map[string]int64{"a": 3, "b": 1, "c": 5, "d": 2, "e": 4} {
		if _, err := set.Call(t.Context(), w, key, wrapperspb.Int64(value)); err != nil {
			t.Fatal(err)
		}
	}
	// Each page is written as its keys and its total.
	for want, q := range map[string]actors.ListQuery{
		"bc0 d0":     {First: "b", Last: "d"},
		"dc3 b3":     {First: "b", Last: "d", Descending: true, WithTotal: true},
		"bd0 ae0 c0": {OrderBy: "value"},
		"ea5 db5":    {OrderBy: "value", Descending: true, Offset: 1, WithTotal: true},
		"cd4 e4":     {Where: "value in (2, 3, 4, 5)", Offset: 1, WithTotal: true},
		"de0":        {Offset: 3},
		"5":          {Offset: 6, WithTotal: true},
		"2":          {Last: "b", CountOnly: true},
	} {
		q.Kind, q.Limit = "score", 2
		var pages []string
		for len(pages) == 0 || q.After != "" {
			page, err := w.ListActors(t.Context(), q)
			if err != nil {
				t.Fatalf("%+v: %v", q, err)
			}
			keys := ""
			for _, a := range page.Actors {
				keys += a.GetKey()
			}
			pages = append(pages, fmt.Sprint(keys, page.Total))
			q.After, q.Offset = page.Next, 0
		}
		if got := strings.Join(pages, " "); got != want {
			t.Errorf("got the pages %q, want %q", got, want)
		}
	}
}
