package sim

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/scenario"
	"github.com/ringmaster/ringmaster/cluster/sim/internal/virtual"
	"github.com/ringmaster/ringmaster/cluster/sim/testdata/trialpb"
	"github.com/ringmaster/ringmaster/internal/dev/testkit"
	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

const (
	relationsAgree = "both ends of a relation agree after a recovery"
	reconcilePoint = "replica.reconcile"
)

// A peer runs orders of the form "VERB TARGET", one on each line. Its state counts what it has asked for, and what it got.
var (
	peerNews    = actors.NewTopic[orderText]("news")
	peerDo      = actors.NewCommand[orderText, *trialpb.Ledger]("peer", "Do")
	peerHear    = actors.NewInternalCommand[orderText, orderText]("peer", "Hear")
	peerListen  = actors.NewInternalCommand[orderText, orderText]("peer", "Listen")
	peerNoticed = actors.NewInternalCommand[*actors.Notice, orderText]("peer", "Noticed")
	peerJoin    = actors.NewCommand[orderText, *actors.Rights]("peer", "Join")
	peerLeave   = actors.NewCommand[*actors.Departure, orderText]("peer", "Leave")
)

func countsOf(tx depotTx) map[string]uint64 {
	if tx.State.Count == nil {
		tx.State.Count = map[string]uint64{}
	}
	return tx.State.Count
}

func peerBehavior() *actors.Behavior {
	return actors.Define("peer", actors.Presence(peerJoin, peerLeave, 10*time.Second), actors.On(peerDo, runPeerOrders),
		actors.On(peerHear, func(tx depotTx, m orderText) (orderText, error) {
			if counts := countsOf(tx); counts["fail"] > counts["cure"] {
				return nil, errors.New("it fails")
			}
			countsOf(tx)["heard "+m.GetValue()]++
			return nil, nil
		}),
		actors.On(peerListen, func(tx depotTx, m orderText) (orderText, error) {
			countsOf(tx)["heard "+m.GetValue()]++
			return nil, nil
		}),
		actors.On(peerNoticed, func(tx depotTx, _ *actors.Notice) (orderText, error) {
			countsOf(tx)["noticed "+tx.From().Key]++
			return nil, nil
		}),
		actors.On(peerJoin, func(tx depotTx, _ orderText) (*actors.Rights, error) {
			countsOf(tx)["members"]++
			return nil, nil
		}),
		actors.On(peerLeave, func(tx depotTx, _ *actors.Departure) (orderText, error) {
			countsOf(tx)["members"]--
			return nil, nil
		}))
}

func runPeerOrders(tx depotTx, m orderText) (*trialpb.Ledger, error) {
	for line := range strings.SplitSeq(m.GetValue(), "\n") {
		countsOf(tx)[line]++
		switch verb, target, _ := strings.Cut(line, " "); verb {
		case "subscribe":
			peerNews.For(target).Subscribe(tx, peerHear)
		case "listen":
			peerNews.For(target).Subscribe(tx, peerListen)
		case "unsubscribe":
			peerNews.For(target).Unsubscribe(tx)
		case "old1", "old2", "old3", "new1", "new2":
			peerNews.For(target).Publish(tx, wrapperspb.String(line))
		case "watch":
			tx.Watch(actors.ActorID{Kind: "peer", Key: target}, peerNoticed)
		case "unwatch":
			tx.Unwatch(actors.ActorID{Kind: "peer", Key: target})
		case "delete":
			tx.Delete()
		}
	}
	return tx.State, nil
}

// relationDisaster has a topic, and a peer of each role, in each partition. So a recovery meets relations with either end, both
// ends and no end in the groups that go back.
type relationDisaster struct {
	*disaster
	topics []string
}

func (d *relationDisaster) peers(role string) (keys []string) {
	for p := range uint64(d.w.cfg.Partitions) {
		keys = append(keys, d.w.cfg.keyIn(role, "peer", p+1))
	}
	return keys
}

// tell gives an order for each target to all peers of a role.
func (d *relationDisaster) tell(role, verb string, targets ...string) {
	for _, key := range d.peers(role) {
		d.tellOne(key, verb, targets...)
	}
}

func (d *relationDisaster) tellOne(key, verb string, targets ...string) map[string]uint64 {
	text := strings.TrimSpace(verb + " " + strings.Join(targets, "\n"+verb+" "))
	state, err := peerDo.Call(d.client.Context(), d.client, key, wrapperspb.String(text))
	d.require(guaranteeAnswers, err)
	return state.GetCount()
}

func (d *relationDisaster) joinRooms() (list []scenario.Member) {
	for _, key := range d.peers("room") {
		m, err := d.client.Join(actors.ActorID{Kind: "peer", Key: key}, actors.Caller{}, wrapperspb.String(""))
		d.require(guaranteeAnswers, err)
		if err == nil {
			list = append(list, m)
		}
	}
	return list
}

// diverge changes relations while one node is down, and destroys two others.
func (d *relationDisaster) diverge() {
	w := d.w
	d.tell("child", "start")
	d.tell("victim", "start")
	d.tell("steady", "fail")
	d.tell("steady", "watch", d.peers("victim")...)
	for _, role := range []string{"steady", "quitter"} {
		d.tell(role, "subscribe", d.topics...)
		d.tell(role, "watch", d.peers("child")...)
	}
	members := d.joinRooms()
	d.tellOne("publisher", "old1", d.topics...)
	d.tellOne("publisher", "old2", d.topics...)
	w.Sleep(300 * time.Millisecond)

	w.Crash(d.machines[0])
	d.tell("steady", "cure")
	d.tell("quitter", "unsubscribe", d.topics...)
	d.tell("quitter", "unwatch", d.peers("child")...)
	d.tell("newcomer", "subscribe", d.topics...)
	d.tell("newcomer", "watch", d.peers("child")...)
	d.tell("victim", "delete")
	d.tellOne("publisher", "old3", d.topics...)
	for _, m := range members {
		m.Leave()
	}
	w.Sleep(4 * time.Second)
	w.Destroy(d.machines[1])
	w.Destroy(d.machines[2])
	d.abandonHistory()
	w.Start(d.machines[0])
}

// interruptReconciliation restarts all masters once the first one has begun.
func (d *relationDisaster) interruptReconciliation() {
	for until := d.w.Now() + 10*time.Second; d.w.fleet.Points.Passed[reconcilePoint] == 0 && d.w.Now() < until; {
		d.w.Sleep(time.Millisecond)
	}
	d.restart(d.machines[0], d.machines[3])
}

func (d *relationDisaster) restart(machines ...int) {
	for _, i := range machines {
		d.w.Crash(i)
		d.w.Start(i)
	}
}

// owners returns the states of the peers that may subscribe and watch.
func (d *relationDisaster) owners() (list []map[string]uint64) {
	for _, role := range []string{"steady", "quitter", "newcomer"} {
		for _, key := range d.peers(role) {
			list = append(list, d.tellOne(key, "read "+key))
		}
	}
	return list
}

// checkOtherEnds compares the sizes of topics and the numbers of watchers with the states of their peers.
func (d *relationDisaster) checkOtherEnds() error {
	asked := map[string]uint64{}
	for _, counts := range d.owners() {
		for line, n := range counts {
			asked[line] += n
		}
	}
	for i, name := range d.topics {
		read := &messages.Question_Read{Read: &messages.ReadActor{Kind: protocol.TopicKind, Key: "news/" + name}}
		stored := &messages.ActorState{}
		err := d.client.Ask(uint64(i+1), &messages.Question{Question: read}, stored)
		state := &messages.TopicState{}
		err = errors.Join(err, proto.Unmarshal(stored.GetState(), state))
		if want := asked["subscribe "+name] - asked["unsubscribe "+name]; err != nil || state.GetSubscribers() != want {
			return errors.Join(err, fmt.Errorf("the topic %s has %d subscribers, want %d", name, state.GetSubscribers(), want))
		}
	}
	for _, key := range d.peers("child") {
		stored, err := d.client.ReadActor(d.client.Context(), actors.ActorID{Kind: "peer", Key: key})
		var watchers uint64
		for _, b := range stored.GetBuckets() {
			watchers += b.GetEntries()
		}
		if want := asked["watch "+key] - asked["unwatch "+key]; err != nil || watchers != want {
			return errors.Join(err, fmt.Errorf("%s has %d watchers, want %d", key, watchers, want))
		}
	}
	return nil
}

// checkDeliveries checks that each peer got what its own state says that it has asked for, and nothing twice.
func (d *relationDisaster) checkDeliveries() error {
	for _, counts := range d.owners() {
		for _, name := range d.topics {
			want := counts["subscribe "+name] - counts["unsubscribe "+name]
			if counts["heard new1 "+name] != want || counts["heard new2 "+name] != want {
				return fmt.Errorf("want each new message of %s %d times: %v", name, want, counts)
			}
			if max(counts["heard old1 "+name], counts["heard old2 "+name], counts["heard old3 "+name]) > 1 {
				return fmt.Errorf("a message of %s was handled twice: %v", name, counts)
			}
		}
		for _, key := range append(d.peers("child"), d.peers("victim")...) {
			if want := counts["watch "+key] - counts["unwatch "+key]; counts["noticed "+key] != want {
				return fmt.Errorf("want %d notices of %s: %v", want, key, counts)
			}
		}
	}
	for _, key := range d.peers("room") {
		if d.tellOne(key, "read")["members"] != 0 {
			return fmt.Errorf("%s keeps a client that has left", key)
		}
	}
	return nil
}

func (d *relationDisaster) run(interrupted bool) {
	w := d.w
	for p := range uint64(w.cfg.Partitions) {
		d.topics = append(d.topics, strings.TrimPrefix(w.cfg.keyIn("news/t", protocol.TopicKind, p+1), "news/"))
	}
	w.settler.awaitPlacement()
	d.diverge()
	d.recoverGroups()
	if interrupted {
		d.interruptReconciliation()
	}
	w.AddNode()
	d.tell("steady", "cure")
	w.settler.awaitPlacement()
	d.eventually(relationsAgree, d.checkOtherEnds)

	d.tellOne("publisher", "new1", d.topics...)
	d.tellOne("publisher", "new2", d.topics...)
	d.tell("child", "delete")
	d.tell("victim", "delete")
	d.eventually(relationsAgree, d.checkDeliveries)

	restated := w.fleet.Points.Passed[reconcilePoint]
	d.restart(d.machines[0], d.machines[3])
	w.Sleep(10 * time.Second)
	d.require(relationsAgree, d.checkDeliveries())
	if w.fleet.Points.Passed[reconcilePoint] != restated {
		w.Fail("new masters repeated a finished reconciliation")
	}
}

func TestRelationsSurviveARecovery(t *testing.T) {
	testkit.Slow(t)
	for _, seed := range seeds(t, 12) {
		t.Run(fmt.Sprintf("seed=%d", seed), func(t *testing.T) {
			const nodes = 4
			cfg := Config{Seed: seed, Nodes: nodes, Partitions: 6, SeparateLogs: seed%4 < 2, Behaviors: []*actors.Behavior{peerBehavior()}}
			Test(t, cfg, func(w *World) {
				if w.cfg.Nodes != nodes {
					return // a failure can't shrink to fewer nodes
				}
				d := &relationDisaster{disaster: &disaster{w: w, client: w.Client()}}
				d.machines = virtual.Stream(seed, "disaster").Perm(nodes)
				d.client.Typical()
				d.client.Patience(time.Minute)
				d.run(seed%2 == 0)
			})
		})
	}
}
