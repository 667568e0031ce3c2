package replica

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/examples/counter/counterpb"
	"github.com/ringmaster/ringmaster/messages"
)

func TestReplicasRepairEachOther(t *testing.T) {
	g := newDocGroup(t, 3, 3, docLimits)
	for node, keys := range map[string]string{"A": "ab", "B": "bc", "C": "ca"} {
		for _, key := range keys {
			g.damageState(node, string(key))
		}
	}
	g.restart(g.order...)
	for _, key := range []string{"a", "b", "c"} { // no check has found the damage
		g.wantCount(key, g.do(docCall(key, "Get")))
	}
	g.wantRepaired()
}

// The row from before the delta must never come back, also if the slave restarts before the repair.
func TestDeltaOnDamagedState(t *testing.T) {
	g := newDocGroup(t, 3, 3, docLimits)
	slave := g.slaves()[0]
	g.damageState(slave, "a")
	g.lost = func(_, _ string, m any) bool { return isRepairResponse(m) }
	g.write("a", "a", "b")
	g.settle()
	g.restart(slave)
	g.write("a")
	g.settle()
	g.ticks(80)
	report := g.nodes[slave].host.DamageReport()
	want := &messages.DamageReport{Count: 1, Unrepaired: 1, Groups: []uint64{groupPartition}, Examples: []string{"the state of doc/a"}}
	if !proto.Equal(report, want) || g.nodes[slave].disk.Damage()[0].Matches != nil {
		t.Errorf("the report is %v, want %v; the old value must be gone", report, want)
	}
	g.lost = nil
	g.wantRepaired()
}

// The master has a delta that the rows lack, and its own copy of the state before it is damaged.
func TestNewMasterWithDeltaOnDamagedState(t *testing.T) {
	g := newDocGroup(t, 3, 3, docLimits)
	g.fails = func(point string) bool { return point == "replica.postponeRows" }
	g.write("a")
	master := g.masterNode()
	for _, id := range g.slaves() {
		g.damageState(id, "a")
	}
	g.kill(master)
	g.write("b")
	if reply := g.once(docCall("a", "Get")); reply.GetCode() == messages.Code_CODE_OK || !strings.Contains(reply.GetMessage(), "doc/a") {
		t.Errorf("without a good copy: %v", reply)
	}
	g.fails = nil
	g.settle()
	g.start(master)
	g.wantRepaired()
}

func TestNewReplicaIsFilledFromDamagedOnes(t *testing.T) {
	g := newDocGroup(t, 4, 3, docLimits)
	g.kill("C")
	g.damageState("A", "a")
	g.damageState("A", "b")
	g.damageState("B", "c")
	g.move("A", "B", "D")
	g.arrived()
	g.wantRepaired()
}

func TestLostRowDoesNotBlockNewReplica(t *testing.T) {
	limits := docLimits
	limits.SnapshotChunkBytes, limits.SnapshotBulkPieces = 100, 8
	g := newDocGroup(t, 4, 3, limits)
	g.kill("C")
	g.damageState("A", "a")
	g.damageState("B", "a")
	g.move("A", "B", "D")
	g.ticks(150)
	if g.steps[EventSnapshot] > 0 {
		t.Fatal("the move continues although C may return with the only good copy")
	}
	g.table.Standings = []*messages.Standing{{NodeId: "C", State: messages.StandingState_STANDING_STATE_DEAD, ReplacedBy: "D"}}
	g.change(func(*messages.Assignment) {})
	g.arrived()
	g.until("the new replica reports the row", func() bool { return g.nodes["D"].host.DamageReport().GetLost() == 1 })
	g.do(&messages.Call{Kind: "doc", Key: "a", Delete: true})
	g.counts["a"] = 0
	g.wantRepaired()
}

// The only other replica needs a snapshot, which needs the row that only this replica can supply.
func TestRepairFromLaggingSlave(t *testing.T) {
	limits := docLimits
	limits.LogBytesMax = 5000
	g := newDocGroup(t, 3, 3, limits)
	master := g.masterNode()
	slaves := g.slaves()
	g.kill(slaves[0])
	for range 60 {
		g.write("b")
		g.ticks(1)
	}
	g.settle()
	g.damageState(master, "a")
	g.damageState(master, "b")
	g.kill(slaves[1])
	g.start(slaves[0])
	g.checkDisks(master)
	g.ticks(200)
	if got := g.nodes[master].host.DamageReport().GetExamples(); !slices.Equal(got, []string{"the state of doc/b"}) {
		t.Fatalf("still damaged: %q; want only the state that has changed since", got)
	}
	g.start(slaves[1])
	g.wantRepaired()
}

func TestDamagedLog(t *testing.T) {
	damageLog := func(g *docGroup, node string, index uint64) {
		g.nodes[node].disk.Corrupt(rows.LogKey(groupPartition, index))
	}
	for name, damage := range map[string]func(g *docGroup, slave string){
		"in memory": func(g *docGroup, slave string) { damageLog(g, slave, g.master().member.LastIndex()) },
		"applied, at a start": func(g *docGroup, slave string) {
			damageLog(g, slave, g.master().member.LastIndex())
			g.restart(slave)
		},
		"not in the rows, at the start of all nodes": func(g *docGroup, _ string) {
			g.fails = func(point string) bool { return point == "replica.postponeRows" }
			g.write("a", "b", "c")
			for i, id := range g.order {
				damageLog(g, id, g.replica(id).member.LastIndex()-uint64(i))
			}
			g.restart(g.order...)
			g.fails = nil
		},
		"kept for a slave": func(g *docGroup, slave string) {
			g.kill(slave)
			next := g.master().member.LastIndex() + 1
			for range 40 {
				g.write("a", "b")
				g.ticks(1)
			}
			damageLog(g, g.masterNode(), next+3)
			g.start(slave)
			g.until("a snapshot", func() bool { return g.steps[EventSnapshot] > 0 })
		},
	} {
		t.Run(name, func(t *testing.T) {
			g := newDocGroup(t, 3, 3, docLimits)
			damage(g, g.slaves()[0])
			g.wantRepaired()
			g.restart(g.order...)
			g.write("a")
			g.wantRepaired()
		})
	}
}

// One replica has the rows of its damaged entry. The other one needs the entries around that to start, and the
// third one is gone.
func TestDamagedLogKeepsEntriesForOtherReplica(t *testing.T) {
	for _, offset := range []uint64{0, 2} {
		g := newDocGroup(t, 3, 3, Limits{FlushTicks: 2})
		next := g.master().member.LastIndex() + 1
		g.fails = func(point string) bool { return point == "replica.postponeRows" }
		g.write("a", "b", "c")
		g.ticks(5)
		g.kill("B")
		g.fails = nil
		g.settle()
		g.kill("C")
		g.damageState("A", "b")
		g.nodes["A"].disk.Corrupt(rows.LogKey(groupPartition, next+1))
		g.nodes["B"].disk.Corrupt(rows.LogKey(groupPartition, next+offset))
		g.restart("A")
		g.ticks(250)
		g.start("B")
		g.wantRepaired()
		g.restart("A", "B")
		g.wantRepaired()
	}
}

// loseDoc damages all copies of the state of doc a, and waits until the master knows that.
func (g *docGroup) loseDoc() {
	for _, id := range g.order {
		g.damageState(id, "a")
	}
	g.restart(g.order...)
	g.until("a call fails for good", func() bool { return g.once(docCall("a", "Get")).GetCode() == messages.Code_CODE_FAILED })
}

func putCall(t *testing.T, replace bool) *messages.Call {
	state := rows.PutMessage(nil, &messages.ListedActor{Version: 7}).Value
	page := rows.PutMessage(nil, &counterpb.Count{Value: 7}).Value
	payload, err := proto.Marshal(&messages.PutStep{
		State: state, Replace: replace, ToEnd: true, Entries: []*messages.BucketWrite{{Bucket: "pages", Key: []byte("1"), Value: page}},
	})
	if err != nil {
		t.Fatal(err)
	}
	return &messages.Call{Kind: "doc", Key: "a", Method: messages.MethodPut, Payload: payload}
}

func TestActorWithoutGoodCopy(t *testing.T) {
	for _, nodes := range []int{1, 3} {
		for name, fix := range map[string]func(*docGroup){
			"deleted": func(g *docGroup) {
				g.do(&messages.Call{Kind: "doc", Key: "a", Delete: true})
				g.counts["a"] = 0
			},
			"restored": func(g *docGroup) {
				for _, id := range g.order {
					g.nodes[id].disk.Corrupt(rows.BucketKey(g.space(id), docID("a"), "pages", []byte("0")))
					g.nodes[id].disk.Corrupt(rows.BucketKey(g.space(id), docID("a"), "pages", []byte("1")))
				}
				result := &messages.PutResult{}
				if err := proto.Unmarshal(g.do(putCall(t, false)).GetPayload(), result); err != nil || !result.GetExists() {
					g.t.Errorf("a put that must not replace the actor: %v, %v", result, err)
				}
				g.do(putCall(t, true))
				g.counts["a"] = 7
			},
		} {
			t.Run(fmt.Sprint(name, " on ", nodes), func(t *testing.T) {
				g := newDocGroup(t, nodes, nodes, docLimits)
				g.loseDoc()
				if reply := g.once(docCall("a", "Add")); !strings.Contains(reply.GetMessage(), "ringmaster actor delete doc/a") {
					t.Errorf("the error does not name the actor: %v", reply)
				}
				g.write("b")
				list := &messages.ActorList{}
				reply := g.once(&messages.Call{
					Question: &messages.Question{Question: &messages.Question_List{List: &messages.ListActors{Kind: "doc"}}},
				})
				if err := proto.Unmarshal(reply.GetPayload(), list); err != nil || len(list.GetActors()) != 3 {
					t.Errorf("the list has %v, want all three keys (%v, %v)", list, reply, err)
				}
				if report := g.nodes[g.masterNode()].host.DamageReport(); report.GetLost() != 1 {
					t.Errorf("the report is %v", report)
				}
				fix(g)
				g.write("a")
				g.wantRepaired()
			})
		}
	}
}

func TestActiveActorReplacesItsDamagedRow(t *testing.T) {
	g := newDocGroup(t, 1, 1, docLimits)
	g.damageState("A", "a")
	g.write("a") // a delta, because the damage is not known yet
	g.settle()
	g.ticks(1)
	g.write("a")
	g.wantRepaired()
}

func TestBackupSkipsDamagedActor(t *testing.T) {
	g := newDocGroup(t, 1, 1, docLimits)
	g.damageState("A", "b")
	if _, err := g.backUp(false); err == nil || !strings.Contains(err.Error(), "doc/b") ||
		!strings.Contains(err.Error(), "--skip-damaged") {
		t.Errorf("without skipping: %v", err)
	}
	chunks, err := g.backUp(true)
	if err != nil {
		t.Fatal(err)
	}
	if got := chunks[len(chunks)-1].GetSkipped(); !slices.Equal(got, []string{"doc/b"}) {
		t.Errorf("skipped %v", got)
	}
	check, indexes, owned := &rows.BackupCheck{}, &rows.IndexCheck{}, map[string]int{}
	for _, c := range chunks {
		if err := check.Add(groupPartition, c); err != nil {
			t.Fatal(err)
		}
		for _, row := range c.GetRows() {
			parsed, err := rows.Parse(row)
			if err != nil {
				t.Fatal(err)
			}
			indexes.Add(row.GetKey(), parsed)
			if parsed.Sort != "event" {
				owned[parsed.Key]++
			}
		}
	}
	const perDoc = 7 // a state, an index entry, three pages, and a timer with its due row
	if owned["a"] != perDoc || owned["b"] != 0 || owned["c"] != perDoc || indexes.Err() != nil {
		t.Errorf("rows by actor: %v; index: %v", owned, indexes.Err())
	}
}

func TestBackupDoesNotSkipWhatCanBeRepaired(t *testing.T) {
	g := newDocGroup(t, 3, 3, docLimits)
	g.damageState(g.masterNode(), "b")
	if _, err := g.backUp(true); err == nil {
		t.Error("the first attempt succeeded")
	}
	g.ticks(10)
	if chunks, err := g.backUp(true); err != nil || len(chunks[len(chunks)-1].GetSkipped()) > 0 {
		t.Errorf("the second attempt: %v", err)
	}
}

// The only copy of a declared schedule's timer is damaged. The other actors of its group keep working.
func TestDamagedTimerOfDeclaredSchedule(t *testing.T) {
	g := newDocGroup(t, 1, 1, docLimits)
	g.table.Members = []*messages.Member{{NodeId: "A"}}
	g.change(func(*messages.Assignment) {})
	id := actors.ActorID{Kind: "report", Key: "hourly"}
	run := actors.NewCommand[*counterpb.GetRequest, *counterpb.Count](id.Kind, "Run")
	restart := func() {
		g.restart("A")
		g.nodes["A"].host.node.Cfg.Behaviors[id.Kind] = actors.Define(id.Kind,
			actors.Schedule(run, id.Key, &counterpb.GetRequest{}, actors.Every(time.Hour)),
			actors.On(run, func(*actors.Tx[*counterpb.Counter], *counterpb.GetRequest) (*counterpb.Count, error) {
				return &counterpb.Count{}, nil
			}))
	}
	restart()
	g.settle()
	g.until("the schedule has started", func() bool {
		timers, err := g.replica("A").state.Partitions()[0].StoredTimers(id)
		return err == nil && len(timers) == 1
	})
	g.write("a") // it syncs the rows
	prefix := rows.TimerPrefix(g.space("A"), id)
	g.nodes["A"].disk.CorruptRange(prefix, rows.PrefixEnd(prefix))
	restart()
	g.ticks(100)
	g.write("a", "b")
	if report := g.nodes["A"].host.DamageReport(); report.GetLost() != 1 {
		t.Errorf("the report is %v", report)
	}
}

// Each replica loses another third of its rows, and one of them also its log and keys that no replica uses.
func TestDamagedRangesOnAllReplicas(t *testing.T) {
	limits := docLimits
	limits.SnapshotChunkBytes = 100
	g := newDocGroup(t, 3, 3, limits)
	space := g.space("A")
	first, last := rows.ReplicatedSpan()
	for i, bounds := range [][]byte{rows.Key(space, []byte("e")), rows.Key(space, []byte("sdoc\x00b")), last} {
		g.nodes[g.order[i]].disk.CorruptRange(first, bounds)
		first = bounds
	}
	g.checkDisks(g.order...)
	g.write("a", "b", "c")
	g.wantRepaired()
}

// TestRandomDamage damages rows and ranges on all but one replica under load, with slow repairs.
func TestRandomDamage(t *testing.T) {
	for seed := range uint64(8) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			random := rand.New(rand.NewPCG(seed, 0))
			limits := docLimits
			limits.SnapshotChunkBytes = 200
			g := newDocGroup(t, 3, 3, limits)
			g.lost = func(_, _ string, m any) bool { return isRepairResponse(m) && random.IntN(4) == 0 }
			for range 4 {
				g.damageRandomly(random)
				for range 30 {
					g.write(string(rune('a' + random.IntN(5))))
					g.ticks(random.IntN(3))
					if random.IntN(10) == 0 {
						g.checkDisks(g.order[random.IntN(3)])
					}
					if random.IntN(25) == 0 {
						g.restart(g.order[random.IntN(3)])
					}
				}
				g.wantRepaired()
			}
		})
	}
}

func (g *docGroup) damageRandomly(random *rand.Rand) {
	var keys [][]byte
	for key := range g.rowsOf("A") {
		keys = append(keys, []byte(key))
	}
	slices.SortFunc(keys, slices.Compare)
	for _, i := range random.Perm(3)[1:] {
		disk := g.nodes[g.order[i]].disk
		space := g.space(g.order[i])
		from := random.IntN(len(keys) - 1)
		disk.CorruptRange(rows.Key(space, keys[from]), rows.Key(space, keys[from+1+random.IntN(len(keys)-from-1)]))
		for range 4 {
			disk.Corrupt(rows.Key(space, keys[random.IntN(len(keys))]))
		}
	}
}
