package clients_test

import (
	"cmp"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/testdata/statepb"
	"github.com/ringmaster/ringmaster/internal/dev/testkit"
)

const books = 130

type listCase struct {
	Name, Error, Code string
	Options           listOptions
	All, More         bool
	Keys, Except      []string
	Count             int
	Total             *uint64
}

type listOptions struct {
	Prefix     string `json:"prefix,omitempty"`
	First      string `json:"first,omitempty"`
	Last       string `json:"last,omitempty"`
	Where      string `json:"where,omitempty"`
	OrderBy    string `json:"orderBy,omitempty" yaml:"orderBy"`
	After      string `json:"after,omitempty"`
	Offset     int    `json:"offset,omitempty"`
	Limit      int    `json:"limit,omitempty"`
	Descending bool   `json:"descending,omitempty"`
	States     bool   `json:"states,omitempty"`
	Total      bool   `json:"total,omitempty"`
}

// listOrder tells a driver to list the books.
type listOrder struct {
	URL     string      `json:"url"`
	Token   string      `json:"token"`
	All     bool        `json:"all"`
	Options listOptions `json:"options"`
}

// listResult is what a client has told its caller. Numbers has those in the states.
type listResult struct {
	Keys                []string
	Numbers             []int64
	Total               *uint64
	Next, Code, Message string
}

func uuid(n int) string { return fmt.Sprintf("00000000-0000-4000-8000-%012d", n) }

var uuidCount = regexp.MustCompile(`\$\d+`)

// withUUIDs expands the placeholder in a filter of cases.yaml.
func withUUIDs(filter string) string {
	return uuidCount.ReplaceAllStringFunc(filter, func(placeholder string) string {
		n, _ := strconv.Atoi(placeholder[1:])
		values := make([]string, n)
		for i := range values {
			values[i] = strconv.Quote(uuid(8 + i))
		}
		return strings.Join(values, ", ")
	})
}

func (s *suite) storeBooks(t *testing.T) {
	for i := range books {
		book := &statepb.Leaf{Text: uuid(i % 10), Number: int64(books - 1 - i)}
		_, err := bookSet.Call(limited(t), s.client, fmt.Sprintf("b%03d", i), book)
		check(t, err)
	}
	for _, filter := range []string{"number = 0", "text = a"} {
		testkit.Poll{Every: 20 * time.Millisecond, Within: patience}.UntilNil(t, "the index for "+filter, func() error {
			_, err := actors.CountWhere(limited(t), s.client, "book", filter)
			return err
		})
	}
}

func (s *suite) testLists(t *testing.T) {
	s.storeBooks(t)
	tests := slices.DeleteFunc(slices.Clone(s.Lists), func(c listCase) bool { return slices.Contains(c.Except, s.language) })
	var orders []listOrder
	for _, test := range tests {
		test.Options.Where = withUUIDs(test.Options.Where)
		orders = append(orders, listOrder{s.nodes.URLs[0], adminToken, test.All, test.Options})
	}
	for i, got := range s.makeLists(t, orders) {
		t.Run(tests[i].Name, func(t *testing.T) { tests[i].check(t, got) })
	}
}

func (c listCase) check(t *testing.T, got listResult) {
	if c.Error != "" || got.Code != "" {
		if c.Error == "" || got.Code != cmp.Or(c.Code, "invalid") || !strings.Contains(got.Message, c.Error) {
			t.Errorf("got %+v, want the error %q", got, c.Error)
		}
		return
	}
	if len(got.Keys) != c.Count || (got.Next != "") != c.More {
		t.Fatalf("got %+v, want %d actors, and more: %t", got, c.Count, c.More)
	}
	if c.Count > 0 && !slices.Equal([]string{got.Keys[0], got.Keys[c.Count-1]}, c.Keys) {
		t.Errorf("got the keys %q, want them from and to %q", got.Keys, c.Keys)
	}
	gotTotal, _ := json.Marshal(got.Total)
	if wantTotal, _ := json.Marshal(c.Total); string(gotTotal) != string(wantTotal) {
		t.Errorf("got the total %s, want %s", gotTotal, wantTotal)
	}
	var numbers []int64
	for _, key := range got.Keys {
		if i, _ := strconv.Atoi(key[1:]); c.Options.States {
			numbers = append(numbers, int64(books-1-i))
		}
	}
	if !slices.Equal(got.Numbers, numbers) {
		t.Errorf("got states with the numbers %v, want %v", got.Numbers, numbers)
	}
}

// makeLists passes the orders in a file, because their filters are too long for an argument.
func (s *suite) makeLists(t *testing.T, orders []listOrder) (results []listResult) {
	if s.program == nil {
		for _, order := range orders {
			results = append(results, s.listFromGo(t, order))
		}
		return results
	}
	text, err := json.Marshal(orders)
	check(t, err)
	check(t, os.WriteFile(filepath.Join(s.dir, "lists.json"), text, 0o600))
	check(t, json.Unmarshal([]byte(s.run(t, s.program[0], s.arguments(`{"lists": "lists.json"}`)...)), &results))
	if len(results) != len(orders) {
		t.Fatalf("got %d results for %d lists", len(results), len(orders))
	}
	return results
}

// listFromGo is the driver of the Go client.
func (s *suite) listFromGo(t *testing.T, order listOrder) (got listResult) {
	o := order.Options
	q := actors.ListQuery{
		Kind: "book", Prefix: o.Prefix, First: o.First, Last: o.Last, Where: o.Where, OrderBy: o.OrderBy, After: o.After,
		Offset: o.Offset, Limit: cmp.Or(o.Limit, 100), Descending: o.Descending, WithTotal: o.Total,
	}
	for {
		page, err := actors.ListStates[leaf](limited(t), s.client, q)
		if err != nil {
			return listResult{Code: resultOf(err).Code, Message: err.Error()}
		}
		for _, a := range page.Actors {
			got.Keys = append(got.Keys, a.Key)
			if o.States {
				got.Numbers = append(got.Numbers, a.State.GetNumber())
			}
		}
		if o.Total {
			got.Total = &page.Total
		}
		got.Next = page.Next
		if !order.All || page.Next == "" {
			return got
		}
		q.After, q.Offset = page.Next, 0
	}
}
