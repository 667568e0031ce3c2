//go:build unix

package main

import (
	"errors"
	"strings"
	"testing"

	"github.com/ringmaster/ringmaster/cluster/webhook"
)

func TestOrderOfBatches(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	m, err := openMirror(t.Context(), s.pool.Config().ConnString(), `odd "{states}" schema`)
	if err != nil {
		t.Fatal(err)
	}
	defer m.pool.Close()
	event := func(eventType, previous, version string) *change {
		return &change{eventType: eventType, key: "a", Change: webhook.Change{Partition: 1, Previous: previous, Version: version}}
	}
	// The names of these kinds are the longest possible one, and the one that PostgreSQL would give an index.
	for _, kind := range []string{"a", "a_pkey", strings.Repeat("a-", 31) + "a"} {
		for _, step := range []struct {
			name    string
			changes []*change
			rows    int
			err     error
		}{
			{"no copy has started", []*change{event(webhook.StatePut, "2-0", "2-1")}, 0, errOutOfStep},
			{"the start", []*change{event(webhook.CopyStarted, "", "2-0"), event(webhook.StatePut, "", "2-1")}, 1, nil},
			{"a repeat, then an erasure", []*change{event(webhook.StatePut, "2-0", "2-1"), event(webhook.ActorErased, "", "2-2")}, 0, nil},
			{"a late duplicate", []*change{event(webhook.StatePut, "2-0", "2-1")}, 0, nil},
			{"a gap", []*change{event(webhook.StatePut, "2-3", "2-4")}, 0, errOutOfStep},
			{"an earlier epoch", []*change{event(webhook.CopyStarted, "", "1-0"), event(webhook.StatePut, "", "1-1")}, 0, errOutOfStep},
			{"a new actor", []*change{event(webhook.ActorDeleted, "2-2", "2-3"), event(webhook.StatePut, "", "2-4")}, 1, nil},
		} {
			if err := m.store(t.Context(), &batch{kind, step.changes}); !errors.Is(err, step.err) {
				t.Fatalf("%s, %s: got %v, want %v", kind, step.name, err, step.err)
			}
			var rows int
			err := s.pool.QueryRow(t.Context(), newTables(m.schema, kind).sql("SELECT count(*) FROM {states}")).Scan(&rows)
			if err != nil || rows != step.rows {
				t.Fatalf("%s, %s: %d rows, want %d: %v", kind, step.name, rows, step.rows, err)
			}
		}
	}
}
