package playground

import (
	"fmt"
	"slices"
	"time"

	"google.golang.org/protobuf/types/known/emptypb"

	"github.com/ringmaster/ringmaster/actors/replica"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/cluster/sim"
	"github.com/ringmaster/ringmaster/internal/english"
	"github.com/ringmaster/ringmaster/internal/simview"
)

const (
	userKey   = "you"
	userActor = kind + "/" + userKey
	// userPlace is the user's client in the picture. The other places are a node's coordinator, or its replica of a partition.
	userPlace = "you"
	// hopsMax limits the hops of a call that is retried again and again. The answer is always shown.
	hopsMax = 16
)

// userCall is the way of one call, as the nodes have reported it.
type userCall struct {
	// Number counts the user's calls, from 1.
	Number int   `json:"number"`
	Hops   []hop `json:"hops,omitempty"`
	Done   bool  `json:"done"`
}

// hop is an arrow from each place in From to each in To. Without From, it is work at a place.
type hop struct {
	From []string `json:"from,omitempty"`
	To   []string `json:"to"`
	Text string   `json:"text"`
}

// user sends the user's calls, one at a time, and follows them through the nodes.
type user struct {
	w         *sim.World
	narrator  *narrator
	partition uint64
	// call is copied into frames, so its hops are replaced, never changed.
	call userCall
	attempt
}

// attempt is how far the newest transmission of the call has got.
type attempt struct {
	entrance, master int
	// ran is set once the handler has run, and index once its result is in an entry of the log.
	ran       bool
	index     uint64
	committed bool
	// slaves have reported that they store the entry. copyHop is the hop to them.
	slaves  []int
	copyHop int
}

func newUser(w *sim.World, partitions int, n *narrator) *user {
	return &user{w: w, narrator: n, partition: ring.Partition(kind, userKey, uint32(partitions))}
}

// send starts a call through a node, or through any for -1. It does nothing while the last call is open.
func (u *user) send(entrance int) {
	if u.call.Number > 0 && !u.call.Done {
		return
	}
	u.call = userCall{Number: u.call.Number + 1}
	u.attempt = attempt{entrance: -1, master: -1}
	u.w.Go(func(c *sim.Client) {
		c.Typical()
		c.Only(entrance)
		began := u.w.Now()
		count, err := charge.Call(c.Context(), c, userKey, &emptypb.Empty{})
		u.end(u.w.Now()-began, count.GetValue(), err)
	})
}

func (u *user) end(took time.Duration, count int64, err error) {
	u.call.Done = true
	last := hop{To: []string{userPlace}}
	if err != nil {
		last.Text = fmt.Sprintf("Your client gives up after %.0f s. Without an acknowledgment, nothing was promised.", took.Seconds())
		u.narrator.say(toneWarn, "%s", last.Text)
	} else {
		if u.master >= 0 {
			u.add(hop{u.replicas(u.master), coordinator(u.entrance), "Only now does the master answer the coordinator."})
		}
		orders := english.Count(int(count), "order")
		result := fmt.Sprintf("after %.1f ms: %s has been charged for %s.", took.Seconds()*1000, userActor, orders)
		last.From = coordinator(u.entrance)
		last.Text = "You get the acknowledgment " + result
		u.narrator.say(toneOK, "Your call is acknowledged %s", result)
	}
	u.call.Hops = append(slices.Clip(u.call.Hops), last)
}

// observe receives the steps of all calls, and picks out those of the user's.
func (u *user) observe(s simview.Step) {
	switch {
	case u.call.Number == 0:
	case s.Actor == userActor && !u.call.Done:
		u.observeActor(s)
	case s.Partition == u.partition && u.ran:
		u.observeLog(s)
	}
}

func (u *user) observeActor(s simview.Step) {
	at := nodeName(s.Node)
	if s.Name != simview.Arrived && u.entrance < 0 {
		return // a late copy of an earlier call
	}
	switch s.Name {
	case simview.Arrived:
		text := fmt.Sprintf("Your call to %s reaches the coordinator on %s. Any node accepts any call.", userActor, at)
		if u.entrance >= 0 {
			text = fmt.Sprintf("Your client has no result yet, so it sends the call to %s again, with the same request ID.", at)
		}
		u.entrance = s.Node
		u.add(hop{[]string{userPlace}, coordinator(s.Node), text})
	case replica.EventRequest:
		if s.Node != u.master {
			u.attempt = attempt{entrance: u.entrance, master: s.Node}
		}
		text := fmt.Sprintf("Your account is in partition %d, so the coordinator forwards the call to its master, on %s.", u.partition, at)
		u.add(hop{coordinator(u.entrance), u.replicas(s.Node), text})
	case replica.EventTurn:
		u.attempt = attempt{entrance: u.entrance, master: s.Node, ran: true}
		u.add(hop{To: u.replicas(s.Node), Text: "The master runs the handler, which charges the order, and logs the result."})
	}
}

func (u *user) observeLog(s simview.Step) {
	atMaster := s.Node == u.master
	switch {
	case s.Name == replica.EventPropose && atMaster && u.index == 0:
		u.index = s.Index
	case u.index == 0 || s.Index < u.index:
	case s.Name == replica.EventDurable && !atMaster && !slices.Contains(u.slaves, s.Node):
		u.stored(s.Node)
	case s.Name == replica.EventCommit && atMaster && !u.committed && !u.call.Done:
		u.committed = true
		text := "The master's disk has the result. This partition has no slaves, so that commits the write."
		if len(u.slaves) > 0 {
			text = fmt.Sprintf("The master hears from %s. A majority now has the write, so it is committed.", names(u.slaves))
		}
		u.add(hop{u.replicas(u.slaves...), u.replicas(u.master), text})
	}
}

// stored adds a slave to the hop from the master. A slow slave may finish after the user has the answer.
func (u *user) stored(slave int) {
	u.slaves = append(u.slaves, slave)
	text := fmt.Sprintf("The master sends the result to its slaves, which store it on %s.", names(u.slaves))
	h := hop{u.replicas(u.master), u.replicas(u.slaves...), text}
	switch {
	case u.copyHop > 0:
		u.call.Hops = slices.Clone(u.call.Hops)
		u.call.Hops[u.copyHop] = h
	case !u.committed && u.add(h):
		u.copyHop = len(u.call.Hops) - 1
	}
}

// add appends a hop, and reports whether there was room.
func (u *user) add(h hop) bool {
	if len(u.call.Hops) >= hopsMax {
		return false
	}
	u.call.Hops = append(slices.Clip(u.call.Hops), h)
	return true
}

func coordinator(node int) []string { return []string{nodeName(node) + "/coordinator"} }

// replicas returns the places of the user's partition on some nodes.
func (u *user) replicas(nodes ...int) (places []string) {
	for _, n := range nodes {
		places = append(places, fmt.Sprintf("%s/%d", nodeName(n), u.partition))
	}
	return places
}

func names(nodes []int) string {
	var list []string
	for _, n := range slices.Sorted(slices.Values(nodes)) {
		list = append(list, nodeName(n))
	}
	return english.List(list, nodesMax)
}
