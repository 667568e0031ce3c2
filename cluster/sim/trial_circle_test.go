package sim

import (
	"errors"
	"math/rand/v2"
	"slices"
	"strconv"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/sim/testdata/trialpb"
)

// The circle is a ring of actors that ask their neighbors, publish, and watch each other, beside the market. A request is a
// deal, whose kind and key name another peer. A peer is sick while it has ballast.

// peer is the contract of both kinds of the circle.
type peer struct {
	act, hear actors.Command[deal, purse]
	noticed   actors.Command[*actors.Notice, purse]
	look      actors.Query[deal, purse]
}

func newPeer(kind string) peer {
	return peer{
		act: actors.NewCommand[deal, purse](kind, "Act"), hear: actors.NewInternalCommand[deal, purse](kind, "Hear"),
		noticed: actors.NewInternalCommand[*actors.Notice, purse](kind, "Noticed"), look: actors.NewQuery[deal, purse](kind, "Look"),
	}
}

// Guests expire.
var (
	peers     = map[string]peer{"member": newPeer("member"), "guest": newPeer("guest")}
	circleIDs = []actors.ActorID{
		{Kind: "member", Key: "0"},
		{Kind: "member", Key: "1"},
		{Kind: "member", Key: "2"},
		{Kind: "member", Key: "3"},
		{Kind: "guest", Key: "4"},
	}
	rumors  = actors.NewTopic[deal]("rumors")
	summary = actors.NewDerived(func(s purse) (int64, error) { return s.GetBalance() + int64(s.GetDeals()), nil })
)

// peerEffects repeats those that should be frequent.
var peerEffects = []string{
	"ask", "ask", "pay", "relay", "relay", "timer", "subscribe", "subscribe", "subscribe", "invite", "unsubscribe",
	"publish", "publish", "publish", "publish", "watch", "watch", "watch", "unwatch", "delete", "erase", "sicken", "sicken",
}

func circle() []*actors.Behavior {
	return append(market(2), peers["member"].define("member"), peers["guest"].define("guest", actors.ExpireAfter(dealPeriod)))
}

func (p peer) define(kind string, options ...actors.Option) *actors.Behavior {
	return actors.Define(kind, append(options,
		actors.On(p.act, p.onAct),
		actors.On(p.hear, p.onHear),
		actors.On(p.noticed, func(tx purseTx, n *actors.Notice) (purse, error) {
			tx.State.Deals++
			if n.GetChange() == actors.Failing && tx.Actor().Key == "0" {
				peers[tx.From().Kind].act.Send(tx, tx.From().Key, &trialpb.Deal{Effect: "heal"})
			}
			return nil, rejectSome(tx.State.GetDeals())
		}),
		actors.Read(p.look, func(v actors.View[purse], _ deal) (purse, error) {
			sum, _ := summary.Get(v, v.State)
			return &trialpb.Purse{Balance: sum}, rejectSome(v.State.GetDeals())
		}),
	)...)
}

func rejectSome(number uint64) error {
	if number%11 == 10 {
		return actors.Reject("unlucky", "not number %d", number)
	}
	return nil
}

// askAround asks the next peer and a purse at once, and then the peer that the answers select.
func askAround(tx purseTx) {
	ask := func(steps int64) actors.Answer[purse] {
		id := circleIDs[(slices.Index(circleIDs, tx.Actor())+int(steps))%len(circleIDs)]
		return peers[id.Kind].look.Ask(tx, id.Key, &trialpb.Deal{Number: tx.Rand().Uint64()})
	}
	next := ask(1)
	funds := dealers["purse"].look.Ask(tx, purseKeys[0], nil)
	tx.State.Balance = int64(funds.Get().GetDeals() % 100)
	if next.Err() == nil {
		tx.State.Balance += ask(next.Get().GetBalance()).Get().GetBalance() % 100
	}
}

func (p peer) onAct(tx purseTx, m deal) (purse, error) {
	tx.State.Deals++
	other := actors.ActorID{Kind: m.GetKind(), Key: m.GetKey()}
	topic := rumors.For(strconv.FormatUint(m.GetNumber()%2, 10))
	switch m.GetEffect() {
	case "ask":
		askAround(tx)
	case "pay":
		askAround(tx)
		dealers[m.GetLater().GetKind()].deal.Send(tx, m.GetLater().GetKey(), m.GetLater(), actors.Atomic())
	case "relay":
		for _, effect := range []string{"ask", "", "pay", "publish"} {
			next := &trialpb.Deal{Effect: effect, Number: m.GetNumber(), Later: m.GetLater()}
			peers[other.Kind].act.Send(tx, other.Key, next, actors.IfRejected(p.act, nil))
		}
	case "timer":
		p.act.Schedule(tx, &trialpb.Deal{Effect: "ask"}, actors.In(time.Millisecond))
		p.act.Schedule(tx, &trialpb.Deal{Effect: "publish", Number: m.GetNumber()}, actors.In(2*time.Millisecond))
	case "subscribe":
		topic.Subscribe(tx, p.hear)
	case "invite":
		rumors.For("0").Subscribe(tx, p.hear)
		rumors.For("1").Subscribe(tx, p.hear)
		peers[other.Kind].act.Send(tx, other.Key, &trialpb.Deal{Effect: "subscribe"}, actors.Atomic())
	case "unsubscribe":
		topic.Unsubscribe(tx)
	case "publish":
		for n := range 1 + m.GetNumber()%5 {
			topic.Publish(tx, &trialpb.Deal{Number: m.GetNumber() + n})
		}
	default:
		p.changeLife(tx, m.GetEffect(), other)
	}
	return tx.State, nil
}

func (p peer) changeLife(tx purseTx, effect string, other actors.ActorID) {
	switch effect {
	case "watch":
		tx.Watch(other, p.noticed)
	case "unwatch":
		tx.Unwatch(other)
	case "delete":
		tx.Delete()
	case "erase":
		tx.Erase()
	case "sicken":
		tx.State.Ballast = []byte{1}
		p.act.Schedule(tx, &trialpb.Deal{Effect: "heal"}, actors.In(2*dealPeriod), actors.Named("heal"))
	case "heal":
		tx.State.Ballast = nil
	}
}

func (p peer) onHear(tx purseTx, m deal) (purse, error) {
	tx.State.Deals++
	switch sick := len(tx.State.GetBallast()) > 0; {
	case sick && m.GetNumber()%8 == 0:
		panic("sick")
	case sick:
		return nil, errors.New("sick")
	case m.GetNumber()%7 == 0:
		askAround(tx)
	case m.GetNumber()%13 == 0:
		dealers["stall"].deal.Send(tx, stallKeys[0], &trialpb.Deal{Effect: []string{"", "reject"}[m.GetNumber()%2]}, actors.Atomic())
	}
	return nil, rejectSome(m.GetNumber())
}

func randomAct(r *rand.Rand) (actors.ActorID, deal) {
	order := r.Perm(len(circleIDs))
	other := circleIDs[order[1]]
	return circleIDs[order[0]], &trialpb.Deal{
		Kind: other.Kind, Key: other.Key, Effect: peerEffects[r.IntN(len(peerEffects))], Number: 1 + r.Uint64N(1<<40),
		Later: randomDeal(r, 2, []string{"", "", "reject"}),
	}
}

// actInCircle makes one call. The history records the outcome.
func actInCircle(c *Client) {
	if id, m := randomAct(c.rng); c.rng.IntN(32) == 0 {
		_ = c.Delete(id)
	} else {
		_, _ = peers[id.Kind].act.Call(c.Context(), c, id.Key, m)
	}
}
