package cluster

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"reflect"
	"slices"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/actors/node"
	"github.com/ringmaster/ringmaster/cluster/internal/faults"
)

// chaosRequest calls /v1/chaos and returns the status and the body of the response.
func chaosRequest(t *testing.T, n *Node, method, body string) (int, string) {
	t.Helper()
	request, err := http.NewRequestWithContext(t.Context(), method, "http://"+n.Addr()+"/v1/chaos", bytes.NewBufferString(body))
	if err != nil {
		t.Fatal(err)
	}
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	if err != nil {
		t.Fatal(err)
	}
	return response.StatusCode, string(text)
}

// reachable returns the number of nodes that a node is linked to.
func reachable(t *testing.T, n *Node) int {
	t.Helper()
	answer := make(chan int, 1)
	n.engine.Status(func(s *node.Status) { answer <- len(s.Reachable) })
	select {
	case number := <-answer:
		return number
	case <-time.After(patience):
		t.Fatalf("%s returns no status", n.Name())
		return 0
	}
}

// TestFaultsIsolateNode drops all messages between n1 and two other nodes. The two others
// serve, n1 does not, and it recovers when the faults are removed.
func TestFaultsIsolateNode(t *testing.T) {
	inVirtualTime(t, testFaultsIsolateNode)
}

func testFaultsIsolateNode(t *testing.T) {
	cfg := testConfig(t)
	cfg.AllowChaos = true
	cfg.Logger = slog.New(slog.DiscardHandler)
	l := startLocal(t, 3, cfg)
	lone := l.Node("n1")
	other := l.Node("n2")
	mustCall(t, other, "a", "Add", `{"delta":1}`)
	for _, n := range []*Node{lone, other, l.Node("n3")} {
		body := `{"links":[{"to":"n1","drop":true}]}`
		if n == lone {
			body = `{"links":[{"to":"*","drop":true}]}`
		}
		if status, answer := chaosRequest(t, n, http.MethodPost, body); status != http.StatusOK {
			t.Fatalf("%s: %d %s", n.Name(), status, answer)
		}
	}
	waitFor(t, "n1 to be isolated", func() bool { return reachable(t, lone) == 0 })
	for key := range 8 {
		// An election that needs a second round can last longer than a coordinator holds a call.
		waitFor(t, "a new master to answer", func() bool {
			status, reply := httpCall(t, other, string(rune('a'+key)), "Add", `{"delta":1}`, "")
			if status != http.StatusOK && reply["code"] != "unavailable" {
				t.Fatalf("Add on n2: status %d, %v", status, reply)
			}
			return status == http.StatusOK
		})
	}
	if status, reply := httpCall(t, lone, "a", "Add", `{"delta":1}`, ""); status == http.StatusOK {
		t.Errorf("the isolated node answered %v", reply)
	}
	for _, n := range []*Node{lone, other, l.Node("n3")} {
		if status, answer := chaosRequest(t, n, http.MethodDelete, ""); status != http.StatusOK || answer != "{}\n" {
			t.Errorf("%s after removing the faults: %d %s", n.Name(), status, answer)
		}
	}
	waitFor(t, "n1 to reach both other nodes", func() bool { return reachable(t, lone) == 2 })
	waitFor(t, "n1 to serve", func() bool {
		status, reply := httpCall(t, lone, "a", "Get", `{}`, "")
		return status == http.StatusOK && reply["value"] == "2"
	})
}

func TestFaultsExpire(t *testing.T) {
	cfg := testConfig(t)
	cfg.AllowChaos = true
	n := startNode(t, cfg)
	status, answer := chaosRequest(t, n, http.MethodPost, `{"disk_slow_ms":1,"clock_offset_ms":-60000,"for_ms":50}`)
	if status != http.StatusOK {
		t.Fatalf("%d %s", status, answer)
	}
	waitFor(t, "the faults to expire", func() bool {
		_, answer := chaosRequest(t, n, http.MethodGet, "")
		return answer == "{}\n"
	})
}

// A request that was delayed while the node's process was paused must not replace a newer
// one.
func TestLateFaultsAreIgnored(t *testing.T) {
	cfg := testConfig(t)
	cfg.AllowChaos = true
	n := startNode(t, cfg)
	chaosRequest(t, n, http.MethodPost, `{"number":2}`)
	if _, answer := chaosRequest(t, n, http.MethodPost, `{"disk_slow_ms":1,"number":1}`); answer != "{}\n" {
		t.Errorf("after a late request: %s", answer)
	}
	if _, answer := chaosRequest(t, n, http.MethodPost, `{"disk_slow_ms":1,"number":3}`); answer != "{\"disk_slow_ms\":1}\n" {
		t.Errorf("after a newer request: %s", answer)
	}
}

func TestInvalidFaultsAreRejected(t *testing.T) {
	cfg := testConfig(t)
	cfg.AllowChaos = true
	n := startNode(t, cfg)
	for _, body := range []string{
		``, `{`, `[]`, `{} {}`, `{"typo":1}`, `{"links":[{}]}`,
		`{"links":[{"to":"n2","loss_percent":101}]}`, `{"links":[{"to":"n2","delay_ms":-1}]}`,
		`{"links":[{"to":"n2","plane":"x"}]}`, `{"disk_slow_ms":60001}`, `{"clock_drift_ppm":-1000000}`, `{"for_ms":-1}`,
	} {
		status, answer := chaosRequest(t, n, http.MethodPost, body)
		problem := map[string]string{}
		if err := json.Unmarshal([]byte(answer), &problem); err != nil || status != http.StatusBadRequest || problem["message"] == "" {
			t.Errorf("%q: %d %s", body, status, answer)
		}
	}
	if _, answer := chaosRequest(t, n, http.MethodGet, ""); answer != "{}\n" {
		t.Errorf("invalid requests injected faults: %s", answer)
	}
}

func TestFaultsNeedAllowChaos(t *testing.T) {
	n := startNode(t, testConfig(t))
	if status, answer := chaosRequest(t, n, http.MethodPost, `{"disk_full":true}`); status != http.StatusForbidden {
		t.Errorf("%d %s; want %d", status, answer, http.StatusForbidden)
	}
}

// A chaos run does not reset the clock error of the configuration.
func TestFaultsKeepConfiguredClockOffset(t *testing.T) {
	cfg := testConfig(t)
	cfg.AllowChaos, cfg.DebugClockOffset = true, time.Hour
	n := startNode(t, cfg)
	chaosRequest(t, n, http.MethodPost, `{"clock_offset_ms":3600000}`)
	if ahead := n.faults.Clock()() - time.Now().UnixNano(); ahead < int64(119*time.Minute) {
		t.Errorf("the clock is %v ahead, want two hours", time.Duration(ahead))
	}
	chaosRequest(t, n, http.MethodDelete, "")
	if ahead := n.faults.Clock()() - time.Now().UnixNano(); ahead < int64(59*time.Minute) || ahead > int64(61*time.Minute) {
		t.Errorf("after the run the clock is %v ahead, want one hour", time.Duration(ahead))
	}
}

// The types that clients fill in describe exactly what a node reads.
func TestInjectedFaultsMatchTheirFormat(t *testing.T) {
	fields := func(v any) (list []string) {
		for _, f := range reflect.VisibleFields(reflect.TypeOf(v)) {
			list = append(list, fmt.Sprint(f.Name, " ", f.Type.Kind(), " ", f.Tag))
		}
		return list
	}
	for _, pair := range [][2]any{{InjectedFaults{}, faults.Set{}}, {LinkFault{}, faults.Link{}}} {
		public := fields(pair[0])
		if read := fields(pair[1]); !slices.Equal(public, read) {
			t.Errorf("%T has %q, but a node reads %q", pair[0], public, read)
		}
	}
}
