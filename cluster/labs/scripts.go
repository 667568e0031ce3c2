package labs

import (
	"fmt"
	"slices"
	"time"

	"google.golang.org/protobuf/types/known/emptypb"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/cluster/sim"
	"github.com/ringmaster/ringmaster/internal/english"
	"github.com/ringmaster/ringmaster/messages"
)

// failover stops the machine of a master, then a majority.
func failover(s *stage) {
	s.say("3 nodes form a cluster: 8 partitions, each with a master and 2 slaves")
	s.startClients(8)
	s.say("8 clients call actors, one in each partition")
	s.wait(4 * time.Second)

	victim := s.busiest()
	lost := s.masters(victim)
	s.resetLongest()
	s.say("%s loses power; it was master of %d partitions", name(victim), len(lost))
	s.w.Lose(victim)
	left := len(lost)
	first := s.until(func() bool { return len(s.masterless()) < left })
	last := first + s.until(func() bool { return len(s.masterless()) == 0 })
	s.say("slaves have become masters: the first after %s, the last after %s", ms(first), ms(last))
	s.wait(4 * time.Second)
	longest, failed := s.longest()
	s.say("the slowest call took %s, and %d failed", ms(longest), failed)

	s.w.Start(victim)
	s.w.AwaitReady(victim, time.Minute)
	s.say("%s is back and has received the entries that it missed", name(victim))
	s.wait(4 * time.Second)

	var down []int
	for i := range 2 {
		down = append(down, i)
		s.w.Crash(i)
	}
	s.say("%s are killed; one of three replicas is not a majority", names(down))
	s.wait(3 * time.Second)
	s.say("%d of 8 calls wait; %s may not serve alone", s.blocked(), name(2))
	s.w.Start(down[0])
	back := s.until(func() bool { return s.blocked() == 0 })
	s.say("%s is back, and after %s no call waits", name(down[0]), ms(back))
	s.w.Start(down[1])
	s.wait(4 * time.Second)
	s.close()
}

// hashing adds a node and loses one, and counts the partitions that move.
func hashing(s *stage) {
	const count = 24
	s.say("3 nodes share %d partitions: %s", count, s.shares())
	s.startClients(6)
	s.wait(3 * time.Second)

	before := s.homes()
	added := s.w.AddNode()
	s.say("%s joins", name(added))
	s.until(func() bool { return len(s.at(s.homes(), added)) > 0 })
	s.until(func() bool {
		s.wait(time.Second)
		return s.w.Placed() == ""
	})
	after := s.homes()
	s.say("%d of %d partitions have moved, all to %s: %s", moved(before, after), count, name(added), s.shares())
	modulo := 0
	for p := range count {
		if p%3 != p%4 {
			modulo++
		}
	}
	s.say("with 'partition modulo number of nodes', %d would have moved", modulo)
	s.wait(3 * time.Second)

	before = s.homes()
	s.say("%s is drained of its %d partitions and leaves", name(1), len(s.at(before, 1)))
	if err := s.w.Client().Ring("Stand", &messages.StandRequest{
		Node: s.w.NodeID(1), State: messages.StandingState_STANDING_STATE_LEAVING, Reason: "requested by the lab",
	}); err != nil {
		s.say("the ring owner rejects it: %v", err)
	}
	s.until(func() bool { return len(s.at(s.homes(), 1)) == 0 })
	after = s.homes()
	s.say("only these %d have moved: %s", moved(before, after), s.shares())
	s.close()
}

// homes returns the node that holds each partition, by partition.
func (s *stage) homes() map[uint64]int {
	homes := map[uint64]int{}
	for _, a := range s.w.Table().GetAssignments() {
		if p := a.GetPartition(); p > 0 && len(a.GetReplicas()) > 0 {
			homes[p] = s.w.NodeIndex(a.GetReplicas()[0].GetNodeId())
		}
	}
	return homes
}

func (s *stage) at(homes map[uint64]int, node int) (list []uint64) {
	for p, at := range homes {
		if at == node {
			list = append(list, p)
		}
	}
	return list
}

// shares lists how many partitions each node holds.
func (s *stage) shares() string {
	var list []string
	for i := range s.w.Nodes() {
		list = append(list, fmt.Sprintf("%s has %d", name(i), len(s.at(s.homes(), i))))
	}
	return english.List(list, len(list))
}

func moved(before, after map[uint64]int) int {
	n := 0
	for p, at := range before {
		if after[p] != at {
			n++
		}
	}
	return n
}

// partitions shows who answers a request, and what a coordinator does without a master.
func partitions(s *stage) {
	s.say("3 nodes form a cluster with 6 partitions")
	c := s.w.Client()
	c.Typical()
	c.Only(0)
	for _, city := range []string{"lima", "oslo", "rome"} {
		order(c, city)
		p := s.partition(city)
		s.say("a client asks %s for %s: the hash says partition %d, and its master %s answers", name(0), city, p, name(s.w.MasterOf(p)))
	}
	s.startClients(6)
	s.wait(3 * time.Second)

	p := s.partition("oslo")
	if s.w.MasterOf(p) == 0 {
		p = s.partition("rome")
	}
	old := s.w.MasterOf(p)
	s.resetLongest()
	s.w.Pause(old)
	s.say("%s freezes; it is master of partition %d and does not know that it is being replaced", name(old), p)
	s.until(func() bool { return s.blocked() > 0 })
	s.say("the coordinators of partition %d keep their requests, because these may or may not have run", p)
	s.until(func() bool { m := s.w.MasterOf(p); return m >= 0 && m != old })
	s.say("%s is the new master and gets the requests under their old numbers", name(s.w.MasterOf(p)))
	s.wait(time.Second)
	s.w.Resume(old)
	s.until(func() bool { return !slices.Contains(s.w.Masters(old), p) })
	s.say("%s wakes up, finds a newer term in its first message, and becomes a slave", name(old))
	s.until(func() bool { return s.blocked() == 0 })
	longest, failed := s.longest()
	s.say("no call waits; the slowest took %s, and %d failed", ms(longest), failed)
	s.wait(3 * time.Second)
	s.close()
}

func order(c *sim.Client, key string) {
	_, _ = cook.Call(c.Context(), c, key, wrapperspb.String("soup"))
}

// split separates two of five nodes from the others.
func split(s *stage) {
	s.say("5 nodes form a cluster; each of the 6 partitions has 5 replicas")
	s.startClients(6)
	s.wait(3 * time.Second)
	few, many := []int{0, 1}, []int{2, 3, 4}
	var lost []uint64
	for _, node := range few {
		lost = append(lost, s.masters(node)...)
	}
	s.resetLongest()
	for _, a := range few {
		for _, b := range many {
			s.w.Cut(a, b)
			s.w.Cut(b, a)
		}
	}
	s.say("the network splits: %s on one side, %s on the other", names(few), names(many))
	s.say("%d partitions have their master on the smaller side", len(lost))
	took := s.until(func() bool {
		return !slices.ContainsFunc(lost, func(p uint64) bool { return s.w.MasterOf(p) < 2 })
	})
	s.say("the larger side has elected new masters for them, after %s", ms(took))
	s.wait(time.Second)

	for _, node := range []int{0, 2} {
		a := s.w.Client().Once(node, actors.ActorID{Kind: "kitchen", Key: s.clients[0].key}, meals.Name(), &emptypb.Empty{}, 5*time.Second)
		verdict := "answers"
		if a.Code != messages.Code_CODE_OK {
			verdict = "rejects it: " + a.Message
		}
		s.say("a client asks %s: it %s", name(node), verdict)
	}
	s.wait(3 * time.Second)
	s.w.Heal()
	s.say("the network heals")
	s.until(func() bool { return s.blocked() == 0 })
	for _, node := range few {
		s.w.AwaitReady(node, time.Minute)
	}
	longest, failed := s.longest()
	s.say("%s have the entries that they missed; the slowest call took %s, and %d failed", names(few), ms(longest), failed)
	s.wait(2 * time.Second)
	s.close()
}

// supervision makes a handler panic, then a replica fail.
func supervision(s *stage) {
	s.say("3 nodes form a cluster with 4 partitions")
	s.startClients(4)
	s.wait(2 * time.Second)
	c := s.w.Client()
	c.Typical()
	cookFor := func(meal string) {
		n, err := cook.Call(c.Context(), c, "paris", wrapperspb.String(meal))
		if err != nil {
			s.say("cook %s in paris: %v", meal, err)
			return
		}
		s.say("cook %s in paris: meal %d", meal, n.GetValue())
	}
	cookFor("soup")
	cookFor(spoiled)
	cookFor("soup")
	s.say("the panic had already added 1 to the state; the actor was recreated from the last good one")
	s.wait(2 * time.Second)

	node := 2
	p := s.masters(node)[0]
	s.w.Crash(node)
	s.w.CorruptReplica(node, p)
	s.w.Start(node)
	s.say("%s restarts, and its replica of partition %d finds invalid data", name(node), p)
	s.wait(5 * time.Second)
	longest, failed := s.longest()
	s.say("its supervisor restarts it a few times, then stops; the other replicas serve: slowest call %s, %d failed", ms(longest), failed)
	s.until(func() bool { return s.w.Placed() == "" })
	s.say("the ring owner has replaced the broken replica")
	s.close()
}

// escalation lets a failure climb a supervision tree, and kills the supervisor's node on the way.
func escalation(s *stage) {
	s.say("3 nodes form a cluster with 4 partitions")
	s.startClients(4)
	c := s.w.Client()
	c.Typical()
	var next uint64
	tellUntil := func(last string) {
		s.until(func() bool {
			line, _ := readLog.Call(c.Context(), c, factoryKey, wrapperspb.UInt64(next)) // the next round repeats a failed call
			if line.GetValue() != "" {
				s.say("%s", line.GetValue())
				next++
			}
			return line.GetValue() == last
		})
	}

	s.say("a plant starts and watches a line, and the line does the same with a machine; the material is glue")
	if _, err := openPlant.Call(c.Context(), c, factoryKey, wrapperspb.String("glue")); err != nil {
		s.say("the plant does not open: %v", err)
	}
	tellUntil(firstReset)

	victim := s.w.MasterOf(ring.Partition("line", factoryKey, s.w.Table().GetPartitionCount()))
	s.w.Crash(victim)
	s.say("%s is killed; it ran the line", name(victim))
	tellUntil(partMade)
	s.w.Start(victim)
	s.wait(3 * time.Second)
	s.close()
}

func (s *stage) partition(key string) uint64 {
	return ring.Partition("kitchen", key, s.w.Table().GetPartitionCount())
}
