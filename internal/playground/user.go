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
	// userPlace is the user's client in the picture. The other places are a node's coordinator, as in n1/coordinator, or its
	// replica of a partition with the role that it had, as in n1/master/3.
	userPlace = "you"
)

// userCall is the way of one call, as the nodes have reported it.
type userCall struct {
	// Tick is that of the first frame with the call.
	Tick int   `json:"tick"`
	Hops []hop `json:"hops,omitempty"`
	Done bool  `json:"done"`
}

// hop is an arrow from each place in From to each in To. Without From, it is work at a place.
type hop struct {
	From []string `json:"from,omitempty"`
	To   []string `json:"to"`
	Text string   `json:"text"`
}

// user sends the user's calls, one at a time, and follows them through the nodes.
type user struct {
	m         *machines
	narrator  *narrator
	partition uint64
	defect    string
	// call is copied into frames, so its hops are replaced, never changed.
	call userCall
	progress
}

// progress is how far the newest call has got.
type progress struct {
	began time.Duration
	// retries and answered describe the newest hop, if it is a retry or a master's answer. Repetitions join such a hop.
	retries  []int
	answered bool
	// answeredBy is the master of the newest answer, and acknowledgedBy the node from which the client has one.
	answeredBy, acknowledgedBy int
	// waitsFor is the text of the newest hop about the partition's outage, until it has a new master.
	waitsFor string
	// senders has the coordinators that have forwarded the call to each node, the newest last.
	senders map[int][]int
	// lastForward is the newest step in which a coordinator has passed the call on.
	lastForward simview.Step
	// forwarded is the newest way to a master, until that answers.
	forwarded forward
	// execution is the newest run of the handler, or nil.
	*execution
}

type forward struct {
	coordinator, master int
	term                uint64
}

// execution is one run of the handler. Its entry in the log is known by term and index, because another master reuses the index.
type execution struct {
	master      int
	term, index uint64
	// received has the slaves whose log has the entry, and slaves those that have confirmed it.
	received            map[int]bool
	slaves              []int
	committed, reported bool
	// copyHop is the newest hop to slaves. It began at copyTime, and has those from slaves[copyFrom] on.
	copyHop, copyFrom int
	copyTime          time.Duration
}

func newUser(m *machines, n *narrator, partitions int, defect string) *user {
	return &user{m: m, narrator: n, partition: ring.Partition(kind, userKey, uint32(partitions)), defect: defect}
}

func (u *user) waits() bool { return u.call.Tick > 0 && !u.call.Done }

// send starts a call after the frame of a tick. It does nothing while the last call is open.
func (u *user) send(tick int) {
	if u.waits() {
		return
	}
	u.call = userCall{Tick: tick + 1}
	u.progress = progress{began: u.m.w.Now(), senders: map[int][]int{}}
	previous := u.m.entrance(u.partition) - 1
	u.m.w.Go(func(c *sim.Client) {
		c.Typical()
		u.m.inspector.Follow(c, func() int {
			previous = u.m.after(previous)
			return previous
		})
		count, err := charge.Call(c.Context(), c, userKey, &emptypb.Empty{})
		u.end(count.GetValue(), err)
	})
}

// elapsed returns the age of the call, as text.
func (u *user) elapsed() string {
	took := (u.m.w.Now() - u.began).Seconds()
	if took < 1 {
		return fmt.Sprintf("%.1f ms", took*1000)
	}
	return fmt.Sprintf("%.1f s", took)
}

func (u *user) end(count int64, err error) {
	u.call.Done = true
	if err != nil {
		text := fmt.Sprintf("Your client gives up after %s. Without an acknowledgment, nothing was promised.", u.elapsed())
		u.add(hop{To: []string{userPlace}, Text: text})
		u.narrator.say(toneWarn, "%s", text)
		return
	}
	result := fmt.Sprintf("after %s: %s has been charged for %s.", u.elapsed(), userActor, english.Count(int(count), "order"))
	u.add(hop{coordinators(u.acknowledgedBy), []string{userPlace}, "You get the acknowledgment " + result})
	u.narrator.say(toneOK, "Your call is acknowledged %s", result)
}

// callAt returns the call for a frame. If the call waits for its partition, a hop says why.
func (u *user) callAt(f *frame) userCall {
	p, why := f.Partitions[u.partition], ""
	switch {
	case !u.waits() || !lacksMaster(p):
	case u.m.replicas == 1:
		why = "The only copy of partition %d, which has your account, is out of service. The call waits for it."
	case lacksMajority(p):
		why = "Partition %d, which has your account, has no majority, so no master can commit a write. The call waits."
	default:
		why = "Partition %d, which has your account, has no master in reach. The call waits for an election."
	}
	if why != "" && why != u.waitsFor {
		u.add(hop{To: []string{userPlace}, Text: fmt.Sprintf(why, p.ID)})
		u.waitsFor = why
	}
	return u.call
}

// observe receives the steps of all calls, and picks out those of the user's.
func (u *user) observe(s simview.Step) {
	switch {
	case s.Followed:
		u.observeCall(s)
	case s.Partition != u.partition:
	case s.Name == replica.EventMaster && u.waits():
		how := "wins an election, and is"
		if u.m.replicas == 1 {
			how = "becomes"
		}
		text := fmt.Sprintf("After %s, %s %s the master of partition %d.", u.elapsed(), nodeName(s.Node), how, u.partition)
		u.add(hop{To: u.masterOn(s.Node), Text: text})
		u.waitsFor = ""
	case u.execution != nil:
		u.observeLog(s)
	}
}

func (u *user) observeCall(s simview.Step) {
	switch s.Name {
	case simview.Sent:
		u.sent(s.Node)
	case simview.Forwarded:
		u.lastForward = s
		u.senders[s.To] = append(slices.DeleteFunc(u.senders[s.To], func(n int) bool { return n == s.Node }), s.Node)
	case replica.EventRequest:
		u.reached(s)
	case replica.EventTurn:
		u.ran(s)
	case simview.Answered:
		u.answer(s)
	case simview.Acknowledged:
		u.acknowledged(s.Node)
	}
}

// reached reports that a master has the call.
func (u *user) reached(s simview.Step) {
	relay := ""
	if len(u.senders[s.Node]) == 0 { // the coordinator had no link to the master
		relay = ", by way of " + nodeName(u.lastForward.To)
	}
	if way := (forward{u.sender(s.Node), s.Node, s.Term}); way != u.forwarded {
		u.forwarded = way
		text := fmt.Sprintf("Your account is in partition %d, so the coordinator forwards the call to its master, on %s%s.",
			u.partition, nodeName(s.Node), relay)
		u.add(hop{coordinators(way.coordinator), u.masterOn(s.Node), text})
	}
}

// sender returns the coordinator that has last forwarded the call to a master.
func (u *user) sender(master int) int {
	if list := u.senders[master]; len(list) > 0 {
		return list[len(list)-1]
	}
	return u.lastForward.Node
}

func (u *user) sent(node int) {
	if len(u.call.Hops) == 0 {
		n := u.m.node(node)
		text := fmt.Sprintf("Your client sends a call for %s to the coordinator on %s. Any node accepts any call.", userActor, n.Name)
		if !n.Running || n.Paused {
			text = fmt.Sprintf("Your client tries to send a call for %s to %s, which doesn't answer.", userActor, n.Name)
		}
		u.add(hop{[]string{userPlace}, coordinators(node), text})
		return
	}
	retries, often := u.retries, "again"
	if len(retries) > 0 {
		u.call.Hops = u.call.Hops[:len(u.call.Hops)-1]
		often = "again and again"
	}
	if !slices.Contains(retries, node) {
		retries = append(retries, node)
	}
	text := fmt.Sprintf("Your client has no result yet, so it tries %s, with the same request ID, at %s.", often, names(retries))
	u.add(hop{[]string{userPlace}, coordinators(retries...), text})
	u.retries = retries
}

func (u *user) ran(s simview.Step) {
	text := fmt.Sprintf("The master on %s runs the handler, which charges the order, and logs the result.", nodeName(s.Node))
	switch {
	case u.execution == nil:
	case u.defect == noDedup:
		text = fmt.Sprintf("The master on %s runs the handler again. With the defect, it doesn't look for an earlier result.",
			nodeName(s.Node))
	default:
		text = fmt.Sprintf("The earlier result of %s is not in the master's log, so it was discarded, and charged nothing. %s",
			nodeName(u.master), text)
	}
	u.execution = &execution{master: s.Node, term: s.Term, received: map[int]bool{}}
	u.add(hop{To: u.masterOn(s.Node), Text: text})
}

func (u *user) answer(s simview.Step) {
	u.forwarded = forward{}
	text := fmt.Sprintf("The master on %s finds the request ID with its result in the committed log, and answers without a second charge.",
		nodeName(s.Node))
	if e := u.execution; e != nil && e.term == s.Term && e.committed && !e.reported {
		e.reported = true
		text = "Only now does the master answer the coordinator."
	} else if u.answered && u.answeredBy == s.Node {
		return // it had several copies of the call
	}
	u.add(hop{u.masterOn(s.Node), coordinators(u.sender(s.Node)), text})
	u.answered, u.answeredBy = true, s.Node
}

// acknowledged notes the node whose answer has reached the client first.
func (u *user) acknowledged(node int) {
	u.acknowledgedBy = node
	if senders := u.senders[u.answeredBy]; u.answered && (len(senders) == 0 || slices.Contains(senders, node)) {
		u.call.Hops = slices.Clone(u.call.Hops)
		u.call.Hops[len(u.call.Hops)-1].To = coordinators(node)
	}
}

// observeLog follows the entry of the newest execution.
func (u *user) observeLog(s simview.Step) {
	e := u.execution
	atMaster := s.Node == e.master && s.Term == e.term
	hasEntry := e.index > 0 && s.Index >= e.index
	switch {
	case s.Name == replica.EventPropose && atMaster && e.index == 0:
		e.index = s.Index
	case s.Name == replica.EventAppend && s.Node != e.master:
		e.received[s.Node] = hasEntry && s.Term == e.term // only one master sends entries in a term
	case s.Name == replica.EventDurable && hasEntry && e.received[s.Node] && !slices.Contains(e.slaves, s.Node):
		u.stored(s.Node)
	case s.Name == replica.EventCommit && hasEntry && atMaster && !e.committed && u.waits():
		e.committed = true
		text := "A majority has confirmed the write to the master, so it is committed."
		if len(e.slaves) == 0 {
			text = "This partition has no slaves, so the master commits the write alone."
		}
		u.add(hop{u.slavesOn(e.slaves...), u.masterOn(e.master), text})
	}
}

// stored reports a slave that has confirmed the entry. Those of one tick share a hop, even if the user has the answer by then.
func (u *user) stored(slave int) {
	e := u.execution
	now := u.m.w.Now()
	joins := len(e.slaves) > 0 && now-e.copyTime < tickTime
	if !joins && (e.committed || !u.waits()) {
		return
	}
	if !joins {
		e.copyHop, e.copyFrom = len(u.call.Hops), len(e.slaves)
		e.copyTime = now
		u.add(hop{})
	}
	e.slaves = append(e.slaves, slave)
	slaves := e.slaves[e.copyFrom:]
	format := "The master sends the result to its slaves. It reaches the disk on %s."
	if u.defect == ackBeforeFsync {
		format = "The master sends the result to its slaves. It is confirmed by %s, with the defect before it is safe on disk."
	}
	u.call.Hops = slices.Clone(u.call.Hops)
	u.call.Hops[e.copyHop] = hop{u.masterOn(e.master), u.slavesOn(slaves...), fmt.Sprintf(format, names(slaves))}
}

func (u *user) add(h hop) {
	u.call.Hops = append(slices.Clip(u.call.Hops), h)
	u.retries, u.answered = nil, false
}

func coordinators(nodes ...int) []string { return places("coordinator", nodes) }

func (u *user) masterOn(node int) []string {
	return places(fmt.Sprintf("master/%d", u.partition), []int{node})
}

func (u *user) slavesOn(nodes ...int) []string {
	return places(fmt.Sprintf("slave/%d", u.partition), nodes)
}

func places(role string, nodes []int) (list []string) {
	for _, n := range slices.Sorted(slices.Values(nodes)) {
		list = append(list, nodeName(n)+"/"+role)
	}
	return list
}

func names(nodes []int) string {
	var list []string
	for _, n := range slices.Sorted(slices.Values(nodes)) {
		list = append(list, nodeName(n))
	}
	return english.List(list, nodesMax)
}
