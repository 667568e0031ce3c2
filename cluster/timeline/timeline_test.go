package timeline

import (
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/ringmaster/ringmaster/internal/apitypes"
)

func texts(events []apitypes.TimelineEvent) (list []string) {
	for _, e := range events {
		list = append(list, e.Text)
	}
	return list
}

func TestNodeEvents(t *testing.T) {
	const failed = "n3 failed or was cut off: n1 and n2 cannot reach it"
	// Each observation is: second, observer, change, node, boot.
	for name, c := range map[string]struct {
		observations string
		want         []string
	}{
		"first start": {"1 n1 started n1 1", nil},
		"crash": {
			"1 n1 link-down n3 0, 2 n2 link-down n3 0, 61 n3 started n3 2, 62 n1 link-up n3 0, 63 n1 started n3 2",
			[]string{failed, "n3 restarted after 1m0s (version v1)"},
		},
		"restart seen only by others": {
			"1 n1 link-down n3 0, 2 n2 link-down n3 0, 9 n1 link-up n3 0, 11 n1 started n3 2, 11 n2 started n3 2",
			[]string{failed, "n3 restarted after 8s (version v1)"},
		},
		"shutdown":   {"1 n1 link-down n3 0, 2 n1 stopped n3 0, 2 n2 stopped n3 0", []string{"n3 was shut down"}},
		"power loss": {"9 n1 started n1 2", []string{"n1 restarted (version v1)"}},
		"isolation": {
			"1 n3 link-down n1 0, 1 n3 link-down n2 0, 2 n1 link-down n3 0, 2 n2 link-down n3 0, 32 n1 link-up n3 0, 33 n3 link-up n1 0",
			[]string{failed, "n3 is reachable again after 30s"},
		},
		"loss of the majority": {
			"1 n1 link-down n3 0, 1 n2 link-down n3 0, 2 n1 link-down n2 0",
			[]string{failed, "n2 failed or was cut off: n1 cannot reach it"},
		},
	} {
		var reports []*Report
		for line := range strings.SplitSeq(c.observations, ",") {
			r, o, second := &Report{}, Observation{Version: "v1"}, int64(0)
			if _, err := fmt.Sscan(line, &second, &r.Node, &o.Change, &o.Node, &o.Boot); err != nil {
				t.Fatal(err)
			}
			o.Time = time.Unix(second, 0)
			r.Observations = []Observation{o}
			reports = append(reports, r)
		}
		if diff := cmp.Diff(c.want, texts(nodeEvents(reports))); diff != "" {
			t.Errorf("%s (-want +got):\n%s", name, diff)
		}
	}
}

func TestMastershipEvents(t *testing.T) {
	at := func(second int64, partition uint64, from, to string) apitypes.MastershipChange {
		return apitypes.MastershipChange{Time: time.Unix(second, 0), Partition: partition, From: from, To: to}
	}
	changes := []apitypes.MastershipChange{
		at(0, 1, "", "n3"), at(0, 2, "", "n3"),
		at(10, 1, "n3", ""), at(10, 2, "n3", "n2"), at(11, 1, "", "n1"),
		at(12, 1, "n1", ""), at(12, 1, "", "n3"),
		at(30, 2, "n2", ""), at(60, 2, "", "n2"),
	}
	const lost, regained = "n2 lost the mastership of partition 2 without a successor", "n2 regained the mastership of partition 2"
	const returned = "the mastership of partition 1 moved from n1 to n3"
	for query, want := range map[apitypes.TimelineQuery][]string{
		{}:                          {"2 masterships moved from n3 to n1 and n2", returned, lost, regained},
		{Node: "n1"}:                {"the mastership of partition 1 moved from n3 to n1", returned},
		{Partition: new(uint64(2))}: {"the mastership of partition 2 moved from n3 to n2", lost, regained},
	} {
		if diff := cmp.Diff(want, texts(mastershipEvents(changes, nil, query))); diff != "" {
			t.Errorf("%+v (-want +got):\n%s", query, diff)
		}
	}
}

func TestJournalSurvivesRestartsAndDamage(t *testing.T) {
	file := filepath.Join(t.TempDir(), "history.json")
	if err := os.WriteFile(file, []byte(`[{"time":`), 0o600); err != nil {
		t.Fatal(err)
	}
	var first, second Journal
	first.Load(file, slog.New(slog.DiscardHandler))
	for range observationsMax {
		first.Add(Observation{Change: Started, Node: "n1"})
	}
	for _, change := range []Change{LinkUp, LinkDown, LinkDown} {
		first.Add(Observation{Change: change, Node: "n2"})
	}
	first.Close()
	first.Add(Observation{Change: Stopped, Node: "n3"})
	second.Load(file, slog.New(slog.DiscardHandler))
	want := []Observation{{Change: Started, Node: "n1"}, {Change: LinkDown, Node: "n2"}}
	if diff := cmp.Diff(want, second.List()[observationsMax-2:]); diff != "" {
		t.Errorf("the newest observations (-want +got):\n%s", diff)
	}
}
