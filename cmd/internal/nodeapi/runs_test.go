package nodeapi

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strconv"
	"testing"
	"time"
)

func TestPlainMessages(t *testing.T) {
	for text, want := range map[string]string{
		`null`: "",
		`{"@type":"type.googleapis.com/shop.Order","value":1,"a":"}"}`:            `{"value":1,"a":"}"}`,
		`{"@type":"type.googleapis.com/shop.Nothing"}`:                            `{}`,
		`{"@type":"type.googleapis.com/google.protobuf.Empty"}`:                   `{}`,
		`{"@type":"type.googleapis.com/google.protobuf.StringValue","value":"x"}`: `"x"`,
	} {
		var m RunMessage
		if err := json.Unmarshal([]byte(text), &m); err != nil || string(m.Plain()) != want {
			t.Errorf("%s: got %s, %v; want %s", text, m.Plain(), err, want)
		}
	}
}

func TestSuggestedCommandsQuoteTheID(t *testing.T) {
	for id, want := range map[string]string{"a-1": "k/a-1", "$(x) y": "'k/$(x) y'", "\x1b'\n": `$'k/\x1b\x27\x0a'`} {
		if got := (RunRef{"k", id}).Command("steps"); got != "ringmaster workflow steps "+want {
			t.Errorf("%q: got %s, want %s", id, got, want)
		}
	}
}

// readerOf returns a reader of a node that answers with the result of a function.
func readerOf(t *testing.T, answer func(number func(parameter string) int) string) RunReader {
	node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		fmt.Fprint(w, answer(func(parameter string) int {
			n, _ := strconv.Atoi(r.URL.Query().Get(parameter))
			return n
		}))
	}))
	t.Cleanup(node.Close)
	nodes, err := (&Remote{Addrs: []string{node.Listener.Addr().String()}, Timeout: time.Minute}).NewClient()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(nodes.Close)
	return RunReader{nodes}
}

func TestTimelineHasThePagesOfOneRound(t *testing.T) {
	requests := 0
	r := readerOf(t, func(number func(string) int) string {
		requests++
		round := min(requests, 2)
		offset := number("offset")
		return fmt.Sprintf(`{"info":{"round":"%d"},"steps":[{"name":"%[1]d.%d"}],"nextOffset":%d}`, round, offset, (offset+1)%3)
	})
	got, err := r.Timeline(t.Context(), RunRef{"k", "a"})
	if err != nil {
		t.Fatal(err)
	}
	if text, _ := json.Marshal(got.Steps); string(text) != `[{"name":"2.0"},{"name":"2.1"},{"name":"2.2"}]` {
		t.Errorf("got the steps %s", text)
	}
}

func TestListFollowsPagesUpToTheLimit(t *testing.T) {
	const total = 2*pageSize + 1
	r := readerOf(t, func(number func(string) int) string {
		var page RunPage
		end := min(number("after")+number("limit"), total)
		for i := number("after"); i < end; i++ {
			page.Runs = append(page.Runs, &RunInfo{raw: fmt.Appendf(nil, `{"id":"%d"}`, i)})
		}
		if end < total {
			page.Next = strconv.Itoa(end)
		}
		text, _ := json.Marshal(page)
		return string(text)
	})
	for limit, want := range map[int]int{0: total, 1: 1, pageSize + 1: pageSize + 1, total + 1: total} {
		page, err := r.List(t.Context(), RunQuery{Kind: "k", Limit: limit})
		if err != nil || len(page.Runs) != want || page.Runs[want-1].ID != strconv.Itoa(want-1) || (page.Next == "") != (want == total) {
			t.Errorf("limit %d: got %d runs, next %q, %v; want %d", limit, len(page.Runs), page.Next, err, want)
		}
	}
}
