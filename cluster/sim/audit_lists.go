package sim

import (
	"bytes"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/index"
	"github.com/ringmaster/ringmaster/cluster/sim/internal/deploy"
	"github.com/ringmaster/ringmaster/cluster/sim/internal/virtual"
	"github.com/ringmaster/ringmaster/messages"
)

const (
	probeFound    = "a lookup found actors"
	probeBuilding = "a lookup met a partly built index"
	probeMerged   = "one answer covered several partitions"
)

// startLookups starts a client for each kind with indexes. It checks lookups throughout the run.
func startLookups(w *World) {
	for _, b := range w.cfg.Behaviors {
		indexes := b.Indexes()
		if len(indexes) == 0 {
			continue
		}
		w.Go(func(c *Client) {
			for c.Running() {
				c.checkLookup(uint64(1+c.rng.IntN(w.cfg.Partitions)), b, indexes[c.rng.IntN(len(indexes))])
				c.Sleep(virtual.Between(c.rng, 0, 200*time.Millisecond))
			}
		})
		w.AtEnd(func(c *Client) {
			for p := range uint64(w.cfg.Partitions) {
				c.awaitIndexes(p+1, b.Kind())
			}
		})
	}
}

// randomFilter compares the first fields of an index with the values of a state.
func (c *Client) randomFilter(x *index.Index, state []byte) string {
	conditions := strings.Split(x.Name, ",")[:1+c.rng.IntN(len(x.Fields))]
	values := x.Values(state)
	for i, field := range conditions {
		operator := "="
		if i == len(conditions)-1 && c.rng.IntN(3) > 0 {
			operator = []string{"=", "<", "<=", ">", ">="}[c.rng.IntN(5)]
		}
		conditions[i] = fmt.Sprintf("%s %s %q", field, operator, values[i])
	}
	return strings.Join(conditions, " and ")
}

// checkLookup reads the pages of a random lookup. Each must match the committed states at the
// log entry that its reply names.
func (c *Client) checkLookup(partition uint64, b *actors.Behavior, x *index.Index) {
	states, least := c.env.committed.StatesAt(partition, b.Kind(), math.MaxUint64)
	keys := append(slices.Sorted(maps.Keys(states)), "")
	ask := &messages.FindActors{
		Kind: b.Kind(), Where: c.randomFilter(x, states[keys[c.rng.IntN(len(keys))]].GetState()), Limit: uint32(1 + c.rng.IntN(20)),
	}
	first := partition
	if c.rng.IntN(4) > 0 {
		first -= uint64(c.rng.IntN(min(int(partition), 3)))
		ask.Merge = &messages.MergePartitions{Others: uint32(c.rng.IntN(c.env.cfg.Partitions)), Limit: ask.GetLimit()}
	}
	call := &messages.Call{Partition: first, Question: &messages.Question{Question: &messages.Question_Find{Find: ask}}}
	if c.rng.IntN(3) == 0 {
		call.MaxLagMs, least = 2000, 0
	}
	for range 5 {
		matching, err := b.Plan(ask)
		if err != nil {
			return // the state has no value that a filter can name
		}
		reply := c.ask(proto.CloneOf(call))
		found := &messages.FoundActors{}
		if reply.GetCode() != messages.Code_CODE_OK || proto.Unmarshal(reply.GetPayload(), found) != nil {
			return
		}
		if c.env.committed.Abandoned {
			return
		}
		if status := found.GetIndex(); !status.GetReady() {
			if status.GetBuilt() > 0 {
				c.env.journal.Probe(probeBuilding)
			}
			return
		}
		covered := first+uint64(found.GetMerged().GetOthers()) >= partition
		if covered && reply.GetIndex() < least {
			c.env.journal.Violate("a lookup sees every earlier command", "partition %d answered at entry %d, after entry %d was committed",
				partition, reply.GetIndex(), least)
		}
		c.env.compareLookup(first, reply.GetIndex(), ask, matching, found)
		ask.After = found.GetNext()
		if len(ask.GetAfter()) == 0 {
			return
		}
	}
}

func (env *clientEnv) compareLookup(partition, at uint64, ask *messages.FindActors, matching *index.Range, found *messages.FoundActors) {
	states, _ := env.committed.StatesAt(partition, ask.GetKind(), at)
	for i := range uint64(found.GetMerged().GetOthers()) {
		others, _ := env.committed.StatesAt(partition+1+i, ask.GetKind(), at)
		maps.Copy(states, others)
		env.journal.Probe(probeMerged)
	}
	var entries [][]byte
	for key, row := range states {
		for entry := range index.Entries(matching.Index.ID, matching.Index.Fields, key, row.GetState()) {
			if matching.Contains(entry) && (len(found.GetNext()) == 0 || bytes.Compare(entry, found.GetNext()) <= 0) {
				entries = append(entries, entry)
			}
		}
	}
	slices.SortFunc(entries, bytes.Compare)
	var got, want []string
	for _, entry := range entries {
		want = append(want, fmt.Sprintf("%s@%d", index.Key(entry), states[index.Key(entry)].GetVersion()))
	}
	for _, f := range found.GetActors() {
		got = append(got, fmt.Sprintf("%s@%d", f.GetActor().GetKey(), f.GetActor().GetVersion()))
		env.journal.Probe(probeFound)
	}
	if !slices.Equal(got, want) {
		env.journal.Violate("lookups match the committed state", "partition %d at entry %d, %s where %s: got %v, want %v",
			partition, at, ask.GetKind(), ask.GetWhere(), got, want)
	}
}

func isBuilding(s *messages.IndexStatus) bool {
	return s.GetDeclared() && !s.GetReady() && !s.GetAwaitsUpgrade()
}

// awaitIndexes waits until the declared indexes of a kind are ready, while builds advance.
func (c *Client) awaitIndexes(partition uint64, kind string) {
	c.patience = c.env.cfg.Deadline
	question := &messages.Question{Question: &messages.Question_Indexes{Indexes: &messages.ListIndexes{Kind: kind}}}
	for before := (*messages.IndexList)(nil); ; c.Sleep(progressTime) {
		list := &messages.IndexList{}
		err := c.Ask(partition, question, list)
		if deploy.Explained(err) || (err == nil && !slices.ContainsFunc(list.GetIndexes(), isBuilding)) {
			return
		}
		if err != nil || proto.Equal(list, before) {
			c.env.journal.Violate("the build of an index ends", "partition %d, %s: %v, error %v", partition, kind, list, err)
			return
		}
		before = list
	}
}
