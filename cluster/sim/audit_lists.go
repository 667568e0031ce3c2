package sim

import (
	"fmt"
	"hash/crc32"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/index"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/cluster/sim/internal/virtual"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

const (
	probeFound    = "a lookup found actors"
	probeBuilding = "a lookup met a partly built index"
	probeMerged   = "one answer covered several partitions"
)

// startLookups starts a client for each kind with indexes. It checks lists and lookups throughout the run.
func startLookups(w *World) {
	for _, b := range w.cfg.Behaviors {
		if len(b.Indexes()) == 0 {
			continue
		}
		w.Go(func(c *Client) {
			for c.Running() {
				c.checkList(uint64(1+c.rng.IntN(w.cfg.Partitions)), b)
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

// randomFilter compares the first fields of an index with the values of some states.
func (c *Client) randomFilter(x *index.Index, state func() []byte) string {
	conditions := strings.Split(x.Name, ",")[:1+c.rng.IntN(len(x.Fields))]
	values := x.Values(state())
	for i, field := range conditions {
		operators := []string{"=", "=", "in"}
		if i == len(conditions)-1 {
			operators = append(operators, "!=", "<", "<=", ">", ">=")
		}
		operator := operators[c.rng.IntN(len(operators))]
		operand := strconv.Quote(values[i])
		if operator == "in" {
			for range c.rng.IntN(6) {
				operand += ", " + strconv.Quote(x.Values(state())[i])
			}
			operand = "(" + operand + ")"
		}
		conditions[i] = field + " " + operator + " " + operand
	}
	return strings.Join(conditions, " and ")
}

// randomQuery selects actors by their keys or by an index. states are some of those that exist.
func (c *Client) randomQuery(b *actors.Behavior, states map[string]*messages.ActorRow) actors.ListQuery {
	keys := append(slices.Sorted(maps.Keys(states)), "")
	key := func() string { return keys[c.rng.IntN(len(keys))] }
	x := b.Indexes()[c.rng.IntN(len(b.Indexes()))]
	q := actors.ListQuery{Kind: b.Kind(), Limit: 1 + c.rng.IntN(20), Descending: c.rng.IntN(2) == 0, CountOnly: c.rng.IntN(6) == 0}
	q.States = !q.CountOnly && c.rng.IntN(3) == 0
	switch c.rng.IntN(8) {
	case 0:
		prefix := []rune(key())
		q.Prefix = string(prefix[:c.rng.IntN(len(prefix)+1)])
	case 1:
		q.First = key()
		q.Last = key()
	case 2:
		q.OrderBy = x.Name
	default:
		q.Where = c.randomFilter(x, func() []byte { return states[key()].GetState() })
	}
	return q
}

// checkList reads the answers to a random list. Each must match the committed states at the log entry that its reply names.
func (c *Client) checkList(partition uint64, b *actors.Behavior) {
	states, least := c.env.committed.StatesAt(partition, b.Kind(), math.MaxUint64)
	page, err := c.randomQuery(b, states).Question()
	if err != nil {
		return // the first key follows the last one
	}
	if find := page.GetFind(); find != nil {
		if _, err := b.Select(find, page.GetDescending()); err != nil {
			return // a state has no value that a filter can name, or an index on a list needs another filter
		}
	}
	page.PositionsOnly = c.rng.IntN(5) == 0
	page.StateBytes = actors.TurnBytesMax
	call := &messages.Call{Partition: partition, Question: &messages.Question{Question: &messages.Question_Page{Page: page}}}
	c.widen(call)
	if c.rng.IntN(3) == 0 {
		call.MaxLagMs, least = 2000, 0
	}
	for range 5 {
		reply := c.ask(proto.CloneOf(call))
		found, ok := decodeFound(page, reply)
		if !ok || c.env.committed.Abandoned {
			return
		}
		if status := found.GetIndex(); status != nil && !status.GetReady() {
			if status.GetBuilt() > 0 {
				c.env.journal.Probe(probeBuilding)
			}
			return
		}
		covered := call.GetPartition()+uint64(found.GetMerged().GetOthers()) >= partition
		if covered && reply.GetIndex() < least {
			c.env.journal.Violate("a lookup sees every earlier command", "partition %d answered at entry %d, after entry %d was committed",
				partition, reply.GetIndex(), least)
		}
		c.env.compareList(b, call, reply.GetIndex(), found)
		switch next := found.GetNext(); {
		case len(next) == 0:
			return
		case page.GetFind() != nil:
			page.GetFind().After = next
		default:
			page.GetList().After = string(next)
		}
	}
}

// widen lets further partitions answer a list. Mostly those are its whole group, because only that has a cache.
func (c *Client) widen(call *messages.Call) {
	page := call.GetQuestion().GetPage()
	merge := &messages.MergePartitions{Others: uint32(c.env.cfg.Partitions), Limit: page.GetFind().GetLimit() + page.GetList().GetLimit()}
	switch table := c.env.fleet.Ring.Table(); c.rng.IntN(6) {
	case 0:
		return
	case 1:
		call.Partition -= uint64(c.rng.IntN(min(int(call.GetPartition()), 3)))
		merge.Others = uint32(c.rng.IntN(c.env.cfg.Partitions))
	default:
		call.Partition = max(ring.GroupOf(table, call.GetPartition()), 1)
	}
	if find := page.GetFind(); find != nil {
		find.Merge = merge
	} else {
		page.GetList().Merge = merge
	}
}

// decodeFound returns the answer to a list or a lookup in the form of a lookup's.
func decodeFound(page *messages.ReadPage, reply *messages.Reply) (found *messages.FoundActors, ok bool) {
	found, list := &messages.FoundActors{}, &messages.ActorList{}
	if reply.GetCode() != actors.CodeOK {
		return nil, false
	}
	if page.GetFind() != nil {
		return found, proto.Unmarshal(reply.GetPayload(), found) == nil
	}
	if proto.Unmarshal(reply.GetPayload(), list) != nil {
		return nil, false
	}
	found.Count = list.GetCount()
	found.Merged = list.GetMerged()
	found.Positions = list.GetPositions()
	found.Next = []byte(list.GetNextAfter())
	for _, a := range list.GetActors() {
		found.Actors = append(found.Actors, &messages.FoundActor{Actor: a})
	}
	return found, true
}

// compareList compares an answer with the committed states at a log entry.
func (env *clientEnv) compareList(b *actors.Behavior, call *messages.Call, at uint64, found *messages.FoundActors) {
	page := call.GetQuestion().GetPage()
	states, _ := env.committed.StatesAt(call.GetPartition(), b.Kind(), at)
	for i := range uint64(found.GetMerged().GetOthers()) {
		others, _ := env.committed.StatesAt(call.GetPartition()+1+i, b.Kind(), at)
		maps.Copy(states, others)
		env.journal.Probe(probeMerged)
	}
	positions, known := positionsOf(b, page, found.GetIndex().GetId(), states)
	if !known {
		return
	}
	slices.Sort(positions)
	if page.GetDescending() {
		slices.Reverse(positions)
	}
	if next := string(found.GetNext()); next != "" {
		positions = slices.DeleteFunc(positions, func(p string) bool { return p != next && (p > next) != page.GetDescending() })
	}
	var got, want []string
	switch {
	case page.GetFind().GetCount() || page.GetList().GetCount():
		got = append(got, fmt.Sprint(found.GetCount(), " actors"))
		want = append(want, fmt.Sprint(len(positions), " actors"))
	case len(found.GetPositions()) > 0:
		for _, position := range found.GetPositions() {
			got = append(got, string(position))
		}
		want = positions
	default:
		for _, position := range positions {
			key := index.Key([]byte(position))
			want = append(want, describeListed(key, states[key].GetVersion(), states[key].GetState(), page.GetStates()))
		}
		for _, f := range found.GetActors() {
			a := f.GetActor()
			got = append(got, describeListed(a.GetKey(), a.GetVersion(), a.GetState(), page.GetStates()))
			env.journal.Probe(probeFound)
		}
	}
	if !slices.Equal(got, want) {
		env.journal.Violate("lookups match the committed state", "partition %d at entry %d, %s: got %q, want %q",
			call.GetPartition(), at, describeQuestion(page), got, want)
	}
}

// positionsOf returns the positions of the states that a question selects, in any order. known is false if another index than
// that of this program has answered.
func positionsOf(
	b *actors.Behavior, page *messages.ReadPage, indexID uint64, states map[string]*messages.ActorRow,
) (positions []string, known bool) {
	if ask := page.GetList(); ask != nil {
		for key := range states {
			follows := ask.GetAfter() == "" || (key != ask.GetAfter() && (key > ask.GetAfter()) != page.GetDescending())
			inRange := strings.HasPrefix(key, ask.GetPrefix()) && key >= ask.GetFirst() && (ask.GetLast() == "" || key <= ask.GetLast())
			if follows && inRange && (b.Hints().Workflow == nil || !protocol.HidesMapWorker(ask.GetPrefix(), key)) {
				positions = append(positions, key)
			}
		}
		return positions, true
	}
	matching, err := b.Select(page.GetFind(), page.GetDescending())
	if err != nil || matching.Index.ID != indexID {
		return nil, false
	}
	for key, row := range states {
		for entry := range index.Entries(indexID, matching.Index.Fields, key, row.GetState()) {
			for _, branch := range matching.Branches {
				if slices.ContainsFunc(branch.Ranges, func(r index.Range) bool { return r.Contains(entry) }) {
					positions = append(positions, string(branch.Position(entry)))
				}
			}
		}
	}
	return positions, true
}

func describeListed(key string, version uint64, state []byte, withState bool) string {
	if withState {
		return fmt.Sprintf("%s@%d with the state %08x", key, version, crc32.ChecksumIEEE(state))
	}
	return fmt.Sprintf("%s@%d", key, version)
}

// describeQuestion avoids the text form of messages, which differs between builds.
func describeQuestion(page *messages.ReadPage) string {
	if ask := page.GetFind(); ask != nil {
		return fmt.Sprintf("%s where %q, by %q, descending %t", ask.GetKind(), ask.GetWhere(), ask.GetOrderBy(), page.GetDescending())
	}
	ask := page.GetList()
	return fmt.Sprintf("%s with the prefix %q, from %q to %q, after %q, descending %t",
		ask.GetKind(), ask.GetPrefix(), ask.GetFirst(), ask.GetLast(), ask.GetAfter(), page.GetDescending())
}
