package master

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica/internal/shared"
	"github.com/ringmaster/ringmaster/messages"
)

// addPrograms tells the master the versions of the kinds on some nodes.
func (p *probe) addPrograms(versions map[string]map[string]uint64) {
	p.env.Cfg.KindsOf = func(node string) []string { return slices.Sorted(maps.Keys(versions[node])) }
	p.env.Cfg.VersionOf = func(node, kind string) uint64 { return versions[node][kind] }
	for _, node := range slices.Backward(slices.Sorted(maps.Keys(versions))) {
		p.table.Members = append(p.table.Members, &messages.Member{NodeId: node, Name: node})
	}
}

func TestMastershipsMoveOnlyToNewerPrograms(t *testing.T) {
	for name, tc := range map[string]struct {
		program map[string]uint64
		// want says whether the node serves more of the kinds "probe" and "new", and whether it would be a downgrade.
		want string
	}{
		"unknown":         {nil, "false false false"},
		"the same":        {map[string]uint64{"counter": 1, "probe": 3}, "false false false"},
		"newer":           {map[string]uint64{"counter": 1, "probe": 4}, "true false false"},
		"another kind":    {map[string]uint64{"counter": 1, "probe": 3, "new": 1}, "false true false"},
		"unknown version": {map[string]uint64{"counter": 1, "probe": 0, "new": 1}, "false true false"},
		"lacks a kind":    {map[string]uint64{"probe": 4, "new": 1}, "false false false"},
		"reads the data":  {map[string]uint64{"counter": 1, "probe": 2, "new": 1}, "false false false"},
		"too old":         {map[string]uint64{"counter": 1, "probe": 1, "new": 1}, "false false true"},
	} {
		p := newProbe(t, actors.Version(3))
		p.env.Cfg.Behaviors[actors.SubscriptionKind] = counter() // nodes need not list reserved kinds
		p.addPrograms(map[string]map[string]uint64{"B": tc.program})
		more := p.host.programs.servesMore
		written := []*messages.KindVersion{{Kind: "dropped"}, {Kind: "probe", Version: 2}}
		p.want(name, fmt.Sprint(more("B", "probe"), more("B", "new"), p.host.Downgrades("B", written)), tc.want)
	}
}

func TestKindOfNodesWithoutAReplicaFailsCallsAndDelaysSends(t *testing.T) {
	p := newProbe(t)
	logged, _ := p.watchFailures()
	delete(p.env.Cfg.Behaviors, "probe")
	programs := map[string]map[string]uint64{"B": {"probe": 1}, "C": {"probe": 1}, "D": nil}
	p.addPrograms(programs)
	got := p.run(p.script("a"), p.script("a").sentBy("ann", 1, 0))
	p.want("replies", got, "NOT_FOUND OVERLOADED")
	p.want("it names the nodes", strings.Contains(got[0].GetMessage(), "; B, C have it:"), true)
	delete(programs, "C")
	p.want("it names one node", strings.Contains(p.run(p.query())[0].GetMessage(), "; B has it:"), true)
	p.want("warnings", strings.Count(logged.String(), "upgrade this node"), 1)
	p.want("refused", p.kinds.stillRefused(), "[probe]")
	p.kinds.log = probeLog{p.log, true}
	p.want("with a successor", p.kinds.stillRefused(), "[]")
	p.kinds.log = p.log
	delete(programs, "B")
	p.want("once no node has the kind", p.kinds.stillRefused(), "[]")
}

// transferringLog notes the kinds for which a master tries to transfer.
type transferringLog struct {
	probeLog
	attempts [][]string
}

func (l *transferringLog) TransferForKind(kinds []string, _ func(string, string) bool) (node, kind string) {
	l.attempts = append(l.attempts, kinds)
	return "B", kinds[0]
}

func TestMasterTransfersForCalledStoredAndNewerKinds(t *testing.T) {
	p := newProbe(t, actors.Version(2))
	p.run(p.script("a"), probeCall{command("x", "Add", 1, 0)})
	p.flush()
	log := &transferringLog{probeLog: probeLog{p.log, true}}
	p.log.Log = log
	p.ticks(1)
	delete(p.env.Cfg.Behaviors, "counter")
	p.deploy()
	p.want("replies", p.run(p.query(), probeCall{&messages.Call{Kind: "new", Key: "x", Method: "Do"}}), "NOT_MASTER NOT_MASTER")
	p.wantNewer(1, 2)
	p.mode.Set(shared.BlockPaused, true)
	p.ticks(1)
	p.want("attempts", log.attempts, "[[new counter probe]]")
	p.kinds.want("other")
	p.want("wanted kinds", len(p.kinds.wanted), 2)
	for id, waits := range map[actors.ActorID]bool{p.actorID(): true, counterNamed("x"): true, {Kind: "probe", Key: "y"}: false} {
		_, reply := p.kinds.behaviorOf(p.partition(), id)
		p.want(id.String()+" waits for a program", reply.GetNeedsProgram(), waits)
	}
}
