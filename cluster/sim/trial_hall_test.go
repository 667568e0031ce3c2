package sim

import (
	"fmt"
	"slices"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/scenario"
	"github.com/ringmaster/ringmaster/cluster/sim/testdata/trialpb"
)

// A hall has members. It keeps its own list of them, and counts in its balance each join or departure that does not fit that list.
// Its deals count the departures. Joins and departures also ask, and take part in the market's transactions.

var (
	enter    = actors.NewCommand[deal, *actors.Rights]("hall", "Enter")
	exit     = actors.NewCommand[*actors.Departure, purse]("hall", "Exit")
	manage   = actors.NewCommand[deal, purse]("hall", "Manage")
	inspect  = actors.NewQuery[deal, purse]("hall", "Inspect")
	applause = actors.NewBroadcast[deal]("hall", "Applause")
	visitors = actors.NewBucket[deal]("visitors")

	halls = []actors.ActorID{{Kind: "hall", Key: "east"}, {Kind: "hall", Key: "west"}, {Kind: "hall", Key: "north"}}
)

func hall(grace time.Duration) *actors.Behavior {
	return actors.Define("hall", actors.Presence(enter, exit, grace), applause, actors.MaxTimers(0), actors.ExpireAfter(time.Hour),
		actors.On(enter, onEnter), actors.On(exit, onExit), actors.On(manage, onManage),
		actors.Read(inspect, func(v actors.View[purse], _ deal) (purse, error) {
			report := &trialpb.Purse{Balance: v.State.GetBalance(), Deals: v.State.GetDeals()}
			var own, builtIn []string
			for id := range visitors.All(v) {
				own = append(own, id)
			}
			for m := range actors.Members(v) {
				if m.Caller.Name != "ghost" {
					builtIn = append(builtIn, m.ID)
				}
			}
			if !slices.Equal(own, builtIn) || actors.MemberCount(v) != len(slices.Collect(actors.Members(v))) {
				report.Balance++
			}
			return report, nil
		}),
	)
}

func onEnter(tx purseTx, m deal) (*actors.Rights, error) {
	if visitors.Has(tx, tx.Member()) {
		tx.State.Balance++
	}
	if m.GetEffect() == "reject" {
		return nil, actors.Reject("closed", "the hall is closed")
	}
	if tx.Caller().Name != "ghost" {
		visitors.Put(tx, tx.Member(), &trialpb.Deal{Key: tx.Caller().Name, Effect: m.GetEffect()})
	}
	useMarket(tx, m.GetEffect(), m.GetLater())
	applause.Send(tx, m.GetLater())
	return &actors.Rights{Listen: []string{applause.Name()}}, nil
}

func onExit(tx purseTx, _ *actors.Departure) (purse, error) {
	if tx.Caller().Name == "ghost" {
		return nil, actors.Reject("unseen", "the ghost was never here")
	}
	visit, found := visitors.Get(tx, tx.Member())
	if !found || visit.GetKey() != tx.Caller().Name {
		tx.State.Balance++
	}
	tx.State.Deals++
	visitors.Delete(tx, tx.Member())
	useMarket(tx, visit.GetEffect(), nil)
	return tx.State, nil
}

func useMarket(tx purseTx, effect string, purchase deal) {
	switch effect {
	case "ask":
		_ = dealers["purse"].look.Ask(tx, purseKeys[0], nil).Err()
	case "buy":
		dealers["stall"].deal.Send(tx, stallKeys[0], purchase, actors.Atomic())
	}
}

func onManage(tx purseTx, m deal) (purse, error) {
	switch effect := m.GetEffect(); {
	case tx.State.GetBalance() != 0: // keep the evidence
	case effect == "dismiss":
		tx.Dismiss(m.GetKey())
	case effect == "mute":
		tx.SetRights(m.GetKey(), nil)
	case effect == "delete":
		tx.Delete()
	case effect == "erase":
		tx.Erase()
	}
	return &trialpb.Purse{}, nil
}

// visitHalls returns the step of a client that has one ID for all its visits, as a page has.
func visitHalls() func(c *Client) {
	visits := make([]scenario.Member, len(halls))
	return func(c *Client) {
		pick := func(list ...string) string { return list[c.rng.IntN(len(list))] }
		i := c.rng.IntN(len(halls))
		if m := visits[i]; m != nil && m.Present() {
			switch pick("leave", "return", "return", "drop", "reconnect", "reconnect", "reconnect", "manage") {
			case "return":
				m.Leave()
			case "leave":
				m.Leave()
				return
			case "drop":
				m.Drop()
				return
			case "reconnect":
				m.Reconnect()
				return
			default:
				order := &trialpb.Deal{Key: m.ID(), Effect: pick("dismiss", "dismiss", "mute", "mute", "delete", "erase")}
				_, _ = manage.Call(c.Context(), c, halls[i].Key, order) // the history records the outcome
				return
			}
		}
		name := pick("ann", "ann", "ann", "bob", "ghost")
		request := &trialpb.Deal{Effect: pick("", "", "ask", "buy", "reject"), Later: &trialpb.Deal{Effect: pick("", "reject")}}
		visits[i], _ = c.joinAs(fmt.Sprint(name, c.index), halls[i], actors.Caller{Name: name, EndUser: true}, request)
	}
}

func hallsAreInOrder(c *Client) error {
	for _, id := range halls {
		report, err := inspect.Call(c.Context(), c, id.Key, nil)
		if err != nil {
			return err
		}
		if report.GetBalance() != 0 {
			return fmt.Errorf("%s has %d joins, departures or members that don't fit its own list", id, report.GetBalance())
		}
	}
	return nil
}
