package replica

import (
	"bytes"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"google.golang.org/protobuf/proto"
	"pgregory.net/rapid"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/examples/counter/counterpb"
	"github.com/ringmaster/ringmaster/messages"
)

// docBehavior counts in a state that is large enough for deltas. Each turn also changes an index entry, a bucket
// entry and a timer, and emits an event.
func docBehavior() *actors.Behavior {
	add := actors.NewCommand[*counterpb.AddRequest, *counterpb.Count]("doc", "Add")
	get := actors.NewQuery[*counterpb.GetRequest, *counterpb.Count]("doc", "Get")
	pages := actors.NewBucket[*counterpb.Count]("pages")
	return actors.Define("doc", actors.Index("version"),
		actors.On(add, func(tx *actors.Tx[*messages.ListedActor], m *counterpb.AddRequest) (*counterpb.Count, error) {
			tx.State.Version = tx.State.GetVersion() + 1
			tx.State.State = make([]byte, 2000)
			count := &counterpb.Count{Value: int64(tx.State.GetVersion())}
			pages.Put(tx, fmt.Sprint(count.GetValue()%3), count)
			tx.Emit(count)
			add.Schedule(tx, m, actors.In(24*time.Hour), actors.Named("again"))
			return count, nil
		}),
		actors.Read(get, func(v actors.View[*messages.ListedActor], _ *counterpb.GetRequest) (*counterpb.Count, error) {
			newest := int64(0)
			for _, page := range pages.All(v) {
				newest = max(newest, page.GetValue())
			}
			if newest != int64(v.State.GetVersion()) {
				return nil, fmt.Errorf("the state has %d, but the newest page %d", v.State.GetVersion(), newest)
			}
			return &counterpb.Count{Value: newest}, nil
		}))
}

func isRepairResponse(message any) bool {
	_, is := actor.UnwrapEnvelopeMessage(message).(*messages.RepairResponse)
	return is
}

// docGroup is a group whose disks get damaged.
type docGroup struct {
	*testGroup
	// counts is what was acknowledged for each doc.
	counts map[string]int64
}

var docLimits = Limits{FlushTicks: 2, BusyFlushTicks: 4, LogBytes: 4000, EventsKept: 20}

// newDocGroup returns a group whose replicas have written the rows of the docs a, b and c.
func newDocGroup(t rapid.TB, nodes, voters int, limits Limits) *docGroup {
	g := &docGroup{newGroup(t, nodes, voters, limits), map[string]int64{}}
	g.table.Level = ring.Level3
	g.change(func(*messages.Assignment) {})
	for range 3 {
		g.write("a", "b", "c")
	}
	g.settle()
	return g
}

func docID(key string) actors.ActorID { return actors.ActorID{Kind: "doc", Key: key} }

func docCall(key, method string) *messages.Call {
	return &messages.Call{Kind: "doc", Key: key, Method: method, Query: method == "Get"}
}

func (g *docGroup) write(keys ...string) {
	g.t.Helper()
	for _, key := range keys {
		g.sequence++
		c := docCall(key, "Add")
		c.Request = &messages.RequestID{Client: []byte("0123456789abcdef"), Sequence: g.sequence, LowWater: g.sequence}
		g.counts[key]++
		g.wantCount(key, g.do(c))
	}
}

func (g *docGroup) wantCount(key string, reply *messages.Reply) {
	g.t.Helper()
	count := &counterpb.Count{}
	if err := proto.Unmarshal(reply.GetPayload(), count); err != nil || count.GetValue() != g.counts[key] {
		g.t.Fatalf("%s is %d, want %d (%v)", key, count.GetValue(), g.counts[key], err)
	}
}

// once sends a call once, and returns its reply.
func (g *docGroup) once(c *messages.Call) *messages.Reply {
	g.t.Helper()
	g.until("a master", func() bool { return g.master() != nil })
	reply := g.try(c)
	g.until("a reply", func() bool { return reply() != nil })
	return reply()
}

func (g *docGroup) replica(node string) *Replica { return g.nodes[node].host.replicas[groupPartition] }

func (g *docGroup) space(node string) uint64 { return g.replica(node).state.Partitions()[0].Space }

// damageState flips a bit in the state of a doc.
func (g *docGroup) damageState(node, key string) {
	g.nodes[node].disk.Corrupt(rows.ActorKey(g.space(node), docID(key)))
}

// checkDisks reads the whole disks of some nodes, as the store's background check does.
func (g *docGroup) checkDisks(nodes ...string) {
	g.t.Helper()
	for _, id := range nodes {
		if _, err := rows.FindDamage(g.nodes[id].disk.Scan, []byte{0}, []byte{0xff}); err != nil {
			g.t.Fatal(err)
		}
	}
}

func (g *docGroup) restart(nodes ...string) {
	for _, id := range nodes {
		g.kill(id)
		g.start(id)
	}
}

// running returns the nodes that run a replica.
func (g *docGroup) running() []string {
	return slices.DeleteFunc(slices.Clone(g.order), func(id string) bool { return !g.nodes[id].up || g.nodes[id].row == nil })
}

// settle waits until all running replicas have written the same entry.
func (g *docGroup) settle() {
	g.t.Helper()
	g.until("all rows are written", func() bool {
		return g.master() != nil && !slices.ContainsFunc(g.running(), func(id string) bool {
			return g.replica(id) == nil || g.replica(id).state.Stored != g.master().member.LastIndex()
		})
	})
}

// wantRepaired waits until no disk has damage, and checks that all have the same rows, with all acknowledged writes.
func (g *docGroup) wantRepaired() {
	g.t.Helper()
	g.until("all damage is repaired", func() bool {
		g.checkDisks(g.running()...)
		return !slices.ContainsFunc(g.running(), func(id string) bool {
			n := g.nodes[id]
			n.host.DeleteUnusedDamage([]*messages.ReplicaRow{n.row})
			return n.host.DamageReport() != nil
		})
	})
	for _, key := range slices.Sorted(maps.Keys(g.counts)) {
		g.wantCount(key, g.do(docCall(key, "Get")))
	}
	g.write("c") // damage can delay the expiry of events until the next write of rows
	g.settle()
	want := g.rowsOf(g.masterNode())
	events := g.master().state.Base.GetEvents()
	for _, id := range g.running() {
		if got := g.rowsOf(id); !maps.EqualFunc(got, want, bytes.Equal) || g.replica(id).state.Base.GetEvents() != events {
			g.t.Fatalf("the rows of %s differ from the master's:\n%q\n%q",
				id, slices.Sorted(maps.Keys(got)), slices.Sorted(maps.Keys(want)))
		}
	}
}

// rowsOf returns the rows of a replica by their relative keys, and checks its index.
func (g *docGroup) rowsOf(node string) map[string][]byte {
	g.t.Helper()
	all, check := map[string][]byte{}, &rows.IndexCheck{}
	from, to := rows.SpaceSpan(g.space(node))
	err := g.nodes[node].disk.Scan(from, to, func(key, value []byte) error {
		row := &messages.Row{Key: rows.RelativeKey(key), Value: value}
		parsed, err := rows.Parse(row)
		if err == nil {
			check.Add(row.GetKey(), parsed)
			all[string(row.GetKey())] = value
		}
		return err
	})
	if err != nil || check.Err() != nil {
		g.t.Fatalf("the rows of %s: %v, %v", node, err, check.Err())
	}
	return all
}

// slaves returns the nodes of the other replicas.
func (g *docGroup) slaves() []string {
	return slices.DeleteFunc(g.running(), func(id string) bool { return id == g.masterNode() })
}

// backUp returns the chunks of a backup of the partition.
func (g *docGroup) backUp(skipDamaged bool) (chunks []*messages.BackupChunk, err error) {
	var view *rows.View
	n := g.nodes[g.masterNode()]
	n.broadcast(&Hold{Partition: groupPartition, ID: "backup", Reply: func(_ *messages.HeldPartition, v *rows.View) { view = v }})
	g.until("a view", func() bool { return view != nil })
	n.broadcast(&Release{Partition: groupPartition, ID: "backup", Reply: func(*messages.HeldPartition) {}})
	if skipDamaged {
		view.SkipDamaged()
	}
	for {
		c, err := view.Next()
		if c == nil {
			return chunks, err
		}
		chunks = append(chunks, c)
	}
}
