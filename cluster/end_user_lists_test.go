package cluster

import (
	"cmp"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"testing"

	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/ticket"
	"github.com/ringmaster/ringmaster/internal/apitypes"
)

// issue returns a ticket, by default for alice.
func (s *site) issue(token string, t ticket.Ticket) string {
	s.t.Helper()
	t.Subject = cmp.Or(t.Subject, "alice")
	text, err := ticket.Issue(token, t)
	s.must(err)
	return text
}

// listAll returns the keys of all pages of a list.
func (s *site) listAll(token string, query url.Values) (keys []string) {
	s.t.Helper()
	for {
		var page apitypes.ListView
		text := s.open(token, httpRequest("GET /v1/actors/diary?"+query.Encode(), "")).rest()
		if err := json.Unmarshal([]byte(text), &page); err != nil || page.Actors == nil {
			s.t.Fatalf("%v: %s", query, text)
		}
		for _, a := range page.Actors {
			keys = append(keys, a.Key)
		}
		if page.Next == "" {
			return keys
		}
		if !slices.Contains(keys, page.Next) {
			s.t.Fatalf("%v: the cursor %q is not one of her keys", query, page.Next)
		}
		query.Set("after", page.Next)
		query.Del("offset")
	}
}

func TestEndUsersListTheirOwnActors(t *testing.T) {
	inVirtualTime(t, testEndUsersListTheirOwnActors)
}

func testEndUsersListTheirOwnActors(t *testing.T) {
	s := startSite(t, 1, nil)
	own := []string{"alice", "alice/1", "alice/2", "alice/trip/", "alice/trip/1", "shared", "team/a/x", "team/a/y"}
	for _, key := range slices.Concat(own, othersKeys, []string{"alice/", "alice0", "shared2", "team/", "team/a/", "team/b/x"}) {
		_, err := diaryWrite.Call(within(t, patience), s.Nodes()[0].Client(), key, wrapperspb.String(key))
		s.must(err)
	}
	scope := ticket.Ticket{
		Kinds: []string{"diary"}, Keys: []string{"shared", "alice", "alice/1", "absent", "shared"},
		KeyPrefixes: []string{"team/a/", "alice/trip/", "alice/"}, Methods: []string{"(list)"},
	}
	alice := s.issue("admin", scope)
	for _, prefix := range []string{"", "a", "alice", "alice/", "alice/1", "alice/trip/", "bob", "shared", "team/", "team/b/"} {
		want := slices.DeleteFunc(slices.Clone(own), func(key string) bool { return !strings.HasPrefix(key, prefix) })
		count := httpRequest("GET /v1/actors/diary?count=true&prefix="+prefix, "")
		s.expect(alice, count, http.StatusOK, fmt.Sprintf(`"count":%d`, len(want)))
		for _, order := range []string{"asc", "desc"} {
			for _, limit := range []string{"1", "3", "100"} {
				query := url.Values{"prefix": {prefix}, "order": {order}, "limit": {limit}}
				if got := s.listAll(alice, query); !slices.Equal(got, want) {
					t.Errorf("%v: got %q, want %q", query, got, want)
				}
			}
			slices.Reverse(want)
		}
	}
	s.checkOwnRanges(alice, own)

	s.expect(alice, httpRequest("GET /v1/actors/diary?offset=1&after=a", ""), http.StatusBadRequest, "an offset cannot be combined")
	s.expect(alice, httpRequest("GET /v1/actors/diary?first=z&last=y", ""), http.StatusBadRequest, "sorts after the last key")
	s.expect(alice, httpRequest("GET /v1/actors/diary?states=true", ""), http.StatusForbidden, "read_state")
	s.expect(alice, httpRequest("GET /v1/actors/cart", ""), http.StatusForbidden, `the kind \"cart\"`)
	s.expect(alice, httpRequest("POST "+diaries+"bob/(list)", `""`), http.StatusForbidden, `the key \"bob\"`)
	s.expect(alice, rpcRequest("/ringmaster.ActorService/List", `{"kind":"diary"}`), http.StatusForbidden, "")
	s.expect(s.login("alice", nil), httpRequest("GET /v1/actors/diary", ""), http.StatusForbidden, `the method \"(list)\"`)
	// The backend may not list actors, so neither may its tickets.
	s.expect(s.issue("backend", scope), httpRequest("GET /v1/actors/diary", ""), http.StatusForbidden, `the method \"(list)\"`)
	scope.ReadState = true
	reader := s.issue("admin", scope)
	s.expect(reader, httpRequest("GET /v1/actors/diary?states=true&limit=1", ""), http.StatusOK, `"state":":alice "`)
	s.expect(reader, httpRequest("GET /v1/actors/diary?where=value%3D1", ""), http.StatusForbidden, "")
	s.expect(reader, httpRequest("GET /v1/actors/diary?where=", ""), http.StatusForbidden, "")
	s.expect(reader, httpRequest("GET /v1/actors/diary?order_by=value", ""), http.StatusForbidden, "")
}

// checkOwnRanges checks that ranges of keys, offsets and totals cover only a user's own keys.
func (s *site) checkOwnRanges(token string, own []string) {
	for _, r := range [][2]string{{"", ""}, {"alice/", ""}, {"alice/2", "shared"}, {"", "alice/"}, {"b", "team/a/x"}, {"b", "c"}} {
		first, last := r[0], r[1]
		want := slices.DeleteFunc(slices.Clone(own), func(key string) bool { return key < first || (last != "" && key > last) })
		path := "GET /v1/actors/diary?first=" + first + "&last=" + last
		s.expect(token, httpRequest(path+"&count=true", ""), http.StatusOK, fmt.Sprintf(`"count":%d`, len(want)))
		for _, start := range []string{"offset=0", "offset=3", "offset=99", "after=shared", "after=alice/2&order=desc"} {
			s.expect(token, httpRequest(path+"&total=true&limit=2&"+start, ""), http.StatusOK, fmt.Sprintf(`"total":%d`, len(want)))
		}
		for _, order := range []string{"asc", "desc"} {
			for offset := range len(want) + 2 {
				query := url.Values{"first": {first}, "last": {last}, "order": {order}, "limit": {"3"}, "offset": {fmt.Sprint(offset)}}
				query.Set("total", fmt.Sprint(offset%2 == 0))
				rest := want[min(offset, len(want)):]
				if got := s.listAll(token, query); !slices.Equal(got, rest) {
					s.t.Errorf("%v from the offset %d: got %q, want %q", query, offset, got, rest)
				}
			}
			slices.Reverse(want)
		}
	}
}

func TestTicketsForSeveralActors(t *testing.T) {
	inVirtualTime(t, testTicketsForSeveralActors)
}

func testTicketsForSeveralActors(t *testing.T) {
	s := startSite(t, 1, nil)
	scope := ticket.Ticket{
		Kinds: []string{"cart", "diary"}, Keys: []string{"alice"}, KeyPrefixes: []string{"alice/"}, Methods: []string{"Read", "GetCart"},
	}
	alice := s.issue("admin", scope)
	limited := s.issue("backend", scope)
	for _, key := range slices.Concat([]string{"alice", "alice/1", "alice/"}, othersKeys) {
		want := map[bool]int{true: http.StatusOK, false: http.StatusForbidden}[key == "alice" || key == "alice/1"]
		s.expect(alice, httpRequest("POST "+diaries+url.PathEscape(key)+"/Read", `""`), want, "")
	}
	s.expect(alice, httpRequest("POST /v1/actors/cart/alice%2F1/GetCart", `{}`), http.StatusOK, "")
	s.expect(alice, httpRequest("POST "+diaries+"alice/Write", `""`), http.StatusForbidden, `the method \"Write\"`)
	s.expect(limited, httpRequest("POST "+diaries+"alice/Read", `""`), http.StatusOK, "")
	s.expect(limited, httpRequest("POST /v1/actors/cart/alice/GetCart", `{}`), http.StatusForbidden, `the kind \"cart\"`)

	issue := func(fields string) siteRequest {
		return httpRequest("POST /v1/tickets",
			`{"subject":"alice","kinds":["diary"],"key_prefixes":["alice/"],"methods":["Read"]`+fields+`}`)
	}
	s.expect("admin", issue(`,"kinds":["cart","diary"],"methods":["Read","GetCart","(list)"]`), http.StatusOK, `"ticket"`)
	s.expect("admin", issue(`,"kinds":["diary","car"]`), http.StatusNotFound, `Did you mean \"cart\"`)
	s.expect("admin", issue(`,"kinds":["cart","diary"],"methods":["Lock"]`), http.StatusBadRequest, "internal")
	s.expect("backend", issue(`,"kinds":["diary","cart"]`), http.StatusForbidden, `the kind \"cart\"`)
	s.expect("backend", issue(`,"methods":["(list)"]`), http.StatusForbidden, "the role viewer")
	for want, change := range map[string]func(*ticket.Ticket){
		"slash at its end": func(t *ticket.Ticket) { t.KeyPrefixes = []string{"alice"} },
		"not a name":       func(t *ticket.Ticket) { t.KeyPrefixes = []string{"/"} },
		"key is empty":     func(t *ticket.Ticket) { t.KeyPrefixes = []string{""} },
		"use one form":     func(t *ticket.Ticket) { t.Actor = actors.ActorID{Kind: "diary", Key: "bob"} },
		"needs both":       func(t *ticket.Ticket) { t.Kinds = nil },
		"the cluster":      func(t *ticket.Ticket) { t.Kinds = []string{"diary", actors.SystemKind} },
		"the limit is 16":  func(t *ticket.Ticket) { t.Keys = slices.Repeat(t.Keys, 16) },
	} {
		bad := scope
		bad.Subject = "alice"
		change(&bad)
		if _, err := ticket.Issue("admin", bad); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want an error with %q", err, want)
		}
	}
}
