package inspectcmd

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/cluster/operator"
	"github.com/ringmaster/ringmaster/cmd/internal/nodeapi"
	"github.com/ringmaster/ringmaster/cmd/internal/term"
	"github.com/ringmaster/ringmaster/internal/apitypes"
)

func TestStatusFailsIfAPartitionCannotServe(t *testing.T) {
	for name, test := range map[string]struct {
		change func(views map[string]*apitypes.Status)
		want   string
	}{
		"healthy":                  {func(map[string]*apitypes.Status) {}, ""},
		"blocked system partition": {func(v map[string]*apitypes.Status) { v["id-n1"].Partitions[0].Blocked = "slow" }, ""},
		"blocked master": {
			func(v map[string]*apitypes.Status) { v["id-n2"].Partitions[1].Blocked = "slow" }, "1 partition can't serve calls",
		},
		"all masters blocked": {func(v map[string]*apitypes.Status) {
			v["id-n2"].Partitions[1].Blocked, v["id-n3"].Partitions[2].Outdated = "slow", "old"
		}, "2 partitions can't serve calls"},
		"full disks": {func(v map[string]*apitypes.Status) {
			v["id-n2"].Alerts = []apitypes.Alert{{Name: "writes_rejected", FailsCalls: true}}
		}, "commands are rejected because disks are nearly full"},
		"different programs": {func(v map[string]*apitypes.Status) {
			v["id-n2"].Alerts = []apitypes.Alert{{Name: "kind_refused", Message: "why", FailsCalls: true}}
		}, "some calls fail: why"},
		"one full disk": {func(v map[string]*apitypes.Status) { v["id-n2"].Alerts = []apitypes.Alert{{Name: "disk_full"}} }, ""},
	} {
		views := threeNodes()
		test.change(views)
		got := ""
		if err := look(views).unavailable(); err != nil {
			got = err.Error()
		}
		if got != test.want {
			t.Errorf("%s: %q, want %q", name, got, test.want)
		}
	}
}

func TestOneDelayedTurnMakesNoSlowHandler(t *testing.T) {
	views := threeNodes()
	views["id-n1"].Handlers = []apitypes.HandlerStatus{
		{Kind: "report", Method: "Build", Turns: 1, MeanMillis: 2000},
		{Kind: "counter", Method: "Add", Turns: 2, MeanMillis: 9},
		{Kind: "counter", Method: "Get", Turns: 1, MeanMillis: 8},
		{Kind: "cart", Method: "Price", Turns: 500, MeanMillis: 6},
		{Kind: "cart", Method: "Get", Turns: 1e6, MeanMillis: 1},
	}
	p := new(term.Terminal).Page()
	findingsPrinter{p, look(views).Findings()}.of(operator.TopicHandlers)
	const want = "  slow handlers, mean time: report.Build (2000.0 ms), cart.Price (6.0 ms)\n"
	if got := p.String(); got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

// While status waits for members that hang, the others notice it.
func TestStatusAsksAgainAfterWaiting(t *testing.T) {
	var asked atomic.Bool
	hangs := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { <-r.Context().Done() }))
	defer hangs.Close()
	answers := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		s := threeNodes()["id-n1"]
		if asked.Swap(true) {
			s = without("n2", "n3")["id-n1"]
		}
		s.Members[0].APIAddress = r.Host
		s.Members[1].APIAddress = strings.TrimPrefix(hangs.URL, "http://")
		s.Members[2].APIAddress = s.Members[1].APIAddress
		_ = json.NewEncoder(w).Encode(s)
	}))
	defer answers.Close()
	r := nodeapi.Remote{Timeout: time.Minute, Addrs: []string{strings.TrimPrefix(answers.URL, "http://")}}
	c, err := r.NewClient()
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	if o, err := c.Status(t.Context()); err != nil || o.Word != apitypes.Unavailable {
		t.Errorf("got %+v, %v; want %s", o, err, apitypes.Unavailable)
	}
}
