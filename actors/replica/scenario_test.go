package replica

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/cockroachdb/datadriven"
	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors/internal/call"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/examples/counter/counterpb"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// TestScenarios runs the scenarios in testdata/scenarios: a group with real replicas on a
// few nodes, whose time passes only with the commands. The output of a command lists what
// happened. Regenerate with -rewrite, and review the difference.
//
//	group nodes=N voters=N  start nodes A, B, ..., with a replica on the first ones;
//	                        log=BYTES limits the log, piece=BYTES a piece of a snapshot,
//	                        defect=NAME plants a defect, partitions=N shares the log
//	add N                   so many acknowledged additions to counters
//	write N                 the same, with a tick after each
//	request SEQ KEY         send one numbered addition to the master, without waiting; at=NODE,
//	                        partition=N
//	tick N                  let N ticks pass
//	kill, start NODE        end and start a node's process; start all
//	crash NODE at=POINT     end it the next time it passes a fault point
//	cut, heal               isolate a node, and repair all links
//	move NODE...            place the group on these nodes; NODE+ is a new replica there
//	split N...              start new groups at these partitions, in the table
//	groups                  print the replicas on each node, with their partitions
//	cancel                  abort the move
//	settle                  wait until the replicas are where the table places them, and read
//	                        every counter
//	old-table NODE          start a node with the table that the group began with
//	state                   print the nodes
//
// NODE may be "master".
func TestScenarios(t *testing.T) {
	datadriven.Walk(t, "testdata/scenarios", func(t *testing.T, path string) {
		var s scenario
		datadriven.RunTest(t, path, s.step)
	})
}

type scenario struct {
	g     *testGroup
	first *messages.Table
	lines []string
}

func (s *scenario) logf(format string, args ...any) {
	s.lines = append(s.lines, fmt.Sprintf(format, args...))
}

func (s *scenario) step(t *testing.T, d *datadriven.TestData) string {
	s.lines = nil
	if d.Cmd == "group" {
		s.start(t, d)
	} else {
		s.g.t = t
		s.command(t, d)
	}
	s.g.check()
	if len(s.lines) == 0 {
		return "-"
	}
	return strings.Join(s.lines, "\n")
}

func (s *scenario) start(t *testing.T, d *datadriven.TestData) {
	limits := Limits{FlushTicks: 2}
	nodes, voters, partitions := 0, 0, 1
	d.MaybeScanArgs(t, "partitions", &partitions)
	d.ScanArgs(t, "nodes", &nodes)
	d.ScanArgs(t, "voters", &voters)
	d.MaybeScanArgs(t, "log", &limits.LogBytes)
	d.MaybeScanArgs(t, "piece", &limits.SnapshotChunkBytes)
	limits.LogBytesMax = 2 * limits.LogBytes
	s.g = newGroupOf(t, partitions, nodes, voters, limits)
	d.MaybeScanArgs(t, "defect", &s.g.defect)
	s.first = s.g.table
	s.g.log = s.logf
	s.g.until("a master", func() bool { return s.g.master() != nil })
}

func (s *scenario) command(t *testing.T, d *datadriven.TestData) {
	g := s.g
	arg := func(i int) string {
		if i >= len(d.CmdArgs) {
			d.Fatalf(t, "%s: an argument is missing", d.Cmd)
		}
		return d.CmdArgs[i].Key
	}
	node := func() string {
		if arg(0) == "master" {
			return g.masterNode()
		}
		return arg(0)
	}
	number := func() (n int) {
		if _, err := fmt.Sscan(arg(0), &n); err != nil {
			d.Fatalf(t, "%s: %v", d.Cmd, err)
		}
		return n
	}
	switch d.Cmd {
	case "add", "write":
		for i := range number() {
			g.add(fmt.Sprintf("k%d", i%60))
			if d.Cmd == "write" {
				g.ticks(1)
			}
		}
	case "request":
		s.request(t, d, uint64(number()), arg(1))
	case "tick":
		g.ticks(number())
	case "kill":
		g.kill(node())
	case "start":
		for _, id := range g.order {
			if id == arg(0) || (arg(0) == "all" && !g.nodes[id].up) {
				g.start(id)
			}
		}
		g.passes()
	case "old-table":
		newest := g.table
		g.table = s.first
		g.start(arg(0))
		g.passes()
		g.table = newest
	case "crash":
		var point string
		d.ScanArgs(t, "at", &point)
		s.crash(node(), "replica."+point)
	case "cut":
		isolated := node()
		for _, other := range g.order {
			g.cut(isolated, other, true)
		}
	case "heal":
		g.heal()
	case "move":
		s.move(d)
	case "split":
		s.split(t, d)
	case "groups":
		s.groups()
	case "cancel":
		g.callOff()
	case "settle":
		g.arrived()
		g.verify()
	case "state":
		s.state()
	default:
		d.Fatalf(t, "unknown command: %s", d.Cmd)
	}
}

// request sends an addition and logs its reply, which may come with a later command.
func (s *scenario) request(t *testing.T, d *datadriven.TestData, sequence uint64, key string) {
	partition := uint64(groupPartition)
	d.MaybeScanArgs(t, "partition", &partition)
	at := s.masterOf(partition)
	d.MaybeScanArgs(t, "at", &at)
	n := s.g.nodes[at]
	if n == nil || n.replicaOf(partition) == nil {
		s.logf("there is no master")
		return
	}
	payload, err := proto.Marshal(&counterpb.AddRequest{Delta: 1})
	if err != nil {
		t.Fatal(err)
	}
	life, replied := n.life, false
	n.replicaOf(partition).env.Post(&call.Request{
		Partition: partition,
		Call: &messages.Call{Kind: "counter", Key: key, Method: "Add", Payload: payload, Request: &messages.RequestID{
			Client: []byte("fedcba9876543210"), Sequence: sequence, LowWater: 1,
		}},
		Done: func(m *messages.Reply) {
			if !n.up || n.life != life {
				return
			}
			replied = true
			count := &counterpb.Count{}
			if m.GetCode() != messages.Code_CODE_OK {
				s.logf("%s replies to request %d: %s", at, sequence, strings.TrimPrefix(m.GetCode().String(), "CODE_"))
			} else if err := proto.Unmarshal(m.GetPayload(), count); err != nil {
				s.g.t.Error(err)
			} else {
				s.logf("%s replies to request %d: %s is %d", at, sequence, key, count.GetValue())
			}
		},
	})
	s.g.passes()
	if !replied {
		s.logf("request %d has no reply yet", sequence)
	}
}

func (s *scenario) crash(node, point string) {
	s.g.crash = func(id, at string) bool {
		if id != node || at != point {
			return false
		}
		s.g.crash = nil
		s.logf("%s crashes", node)
		return true
	}
}

func (s *scenario) move(d *datadriven.TestData) {
	var nodes []string
	for _, a := range d.CmdArgs {
		nodes = append(nodes, strings.TrimSuffix(a.Key, "+"))
	}
	s.g.change(func(a *messages.Assignment) {
		a.Target = nil
		for i, node := range nodes {
			id := uint64(0)
			for _, r := range a.GetReplicas() {
				if r.GetNodeId() == node && !strings.HasSuffix(d.CmdArgs[i].Key, "+") {
					id = r.GetReplicaId()
				}
			}
			if id == 0 {
				id = s.g.table.GetNextReplicaId()
				s.g.table.NextReplicaId++
			}
			a.Target = append(a.Target, &messages.ReplicaAddress{ReplicaId: id, NodeId: node})
		}
	})
}

func (s *scenario) state() {
	for _, id := range s.g.order {
		n := s.g.nodes[id]
		r := n.host.replicas[groupPartition]
		switch {
		case !n.up:
			from, to := rows.SpaceSpan(rows.Space(0, groupPartition))
			s.logf("%s is down, with %d rows", id, countRows(s.g.t, n.disk, from, to))
		case r == nil || n.row == nil:
			last, err := Tombstone(n.disk, groupPartition)
			if err != nil {
				s.g.t.Fatal(err)
			}
			s.logf("%s has no replica%s", id, map[bool]string{true: " any longer"}[last > 0])
		default:
			s.logf("%s is %s", id, r.member.RecoveryReport().GetRole())
		}
	}
}

// note logs what happened, in a scenario.
func (g *testGroup) note(format string, args ...any) {
	if g.log != nil {
		g.log(format, args...)
	}
}

// observeScenario logs the events that tell the story of a group.
func (g *testGroup) observeScenario(n *groupNode, e Event) {
	if n.host.present[protocol.GroupID(e.Partition)] == nil {
		return // the first partition of a group stands for all
	}
	of := ""
	if len(g.table.GetAssignments()) > groupPartition+1 {
		of = fmt.Sprintf(" of group %d", e.Partition)
	}
	switch e.Name {
	case EventMaster:
		g.log("%s is master%s in term %d", n.id, of, e.Term)
	case EventSlave:
		g.log("%s is no longer master%s", n.id, of)
	case EventSnapshot:
		g.log("%s installed a snapshot%s", n.id, of)
	case EventSplit:
		if step := splitSteps[e.Detail]; step != "" {
			g.log("%s %s", n.id, step)
		}
	case EventMove:
		if e.Detail == "transfer" {
			g.log("%s transfers the mastership", n.id)
		}
	case EventConfiguration:
		if r := n.host.replicas[groupPartition]; r != nil && r.master() != nil {
			g.log("%s applied the configuration: %s", n.id, g.names(e.Detail))
		}
	}
}

// names replaces replica IDs in the description of a configuration by nodes.
func (g *testGroup) names(configuration string) string {
	words := strings.Fields(configuration)
	for i, w := range words {
		if node := g.homes[w]; node != "" {
			words[i] = node
		} else if i > 0 {
			words[i] = "| " + w
		}
	}
	return strings.Join(words, " ")
}

// remember notes the nodes of the replicas in a table.
func (g *testGroup) remember() {
	a := g.assignment()
	for _, r := range slices.Concat(a.GetReplicas(), a.GetTarget()) {
		g.homes[fmt.Sprint(r.GetReplicaId())] = r.GetNodeId()
	}
}

var splitSteps = map[string]string{"drain": "takes no more requests", "propose": "proposes the split", "apply": "applied the split"}

// masterOf is the node with the newest master of a partition, or empty.
func (s *scenario) masterOf(partition uint64) (node string) {
	term := uint64(0)
	for _, id := range s.g.order {
		if r := s.g.nodes[id].replicaOf(partition); r != nil && serves(r) && r.env.Term > term {
			node, term = id, r.env.Term
		}
	}
	return node
}

func (s *scenario) split(t *testing.T, d *datadriven.TestData) {
	s.g.change(func(*messages.Assignment) {
		for _, arg := range d.CmdArgs {
			start, err := strconv.Atoi(arg.Key)
			if err != nil {
				d.Fatalf(t, "split: %v", err)
			}
			s.g.table.Assignments[start].Shared = false
		}
	})
}

func (s *scenario) groups() {
	for _, id := range s.g.order {
		n, spans := s.g.nodes[id], []string{}
		for _, g := range slices.Sorted(maps.Keys(n.host.replicas)) {
			all := n.host.replicas[g].state.Partitions()
			spans = append(spans, fmt.Sprintf("%d-%d", g, all[len(all)-1].Number))
		}
		if !n.up {
			spans = []string{"down"}
		}
		s.logf("%s: %s", id, strings.Join(spans, " "))
	}
}
