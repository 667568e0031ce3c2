package sim

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/workflow"
	"github.com/ringmaster/ringmaster/cluster/sim/internal/virtual"
	"github.com/ringmaster/ringmaster/cluster/sim/testdata/trialpb"
)

type (
	deal    = *trialpb.Deal
	purse   = *trialpb.Purse
	purseTx = *actors.Tx[purse]
)

// dealer is the contract of both kinds that take part in deals.
type dealer struct {
	deal, note, relay actors.Command[deal, purse]
	receipt           actors.Command[purse, purse]
	look              actors.Query[*trialpb.Nothing, purse]
	file              actors.Task[deal, deal]
}

func newDealer(kind string) dealer {
	return dealer{
		deal: actors.NewCommand[deal, purse](kind, "Deal"), note: actors.NewInternalCommand[deal, purse](kind, "Note"),
		relay: actors.NewInternalCommand[deal, purse](kind, "Relay"), receipt: actors.NewInternalCommand[purse, purse](kind, "Receipt"),
		look: actors.NewQuery[*trialpb.Nothing, purse](kind, "Look"), file: actors.NewTask[deal, deal](kind, "File"),
	}
}

// Purses have the money, which adds up to 0. Stalls have none, because they expire. An errand makes one deal.
var (
	dealers   = map[string]dealer{"purse": newDealer("purse"), "stall": newDealer("stall")}
	errand    = workflow.New[deal, purse]("errand")
	dealNotes = actors.NewBucket[purse]("deals")

	purseKeys = []string{"a", "b", "c", "d", "e"}
	stallKeys = []string{"x", "y"}
)

// overdraftMax is low enough that some deals are rejected.
const overdraftMax = 40

// market returns a release of the program.
func market(version uint64) []*actors.Behavior {
	return []*actors.Behavior{
		dealers["purse"].define("purse", actors.Version(version), actors.Index("balance")),
		dealers["stall"].define("stall", actors.Version(version), actors.ExpireAfter(dealPeriod)),
		workflow.Define(errand, func(r *workflow.Run, m deal) (purse, error) {
			return workflow.Call(r, "deal", dealers[m.GetKind()].deal, m.GetKey(), m).Get()
		}),
	}
}

func (d dealer) define(kind string, options ...actors.Option) *actors.Behavior {
	return actors.Define(kind, append(options,
		actors.On(d.deal, d.handle),
		actors.On(d.note, func(tx purseTx, _ deal) (purse, error) {
			tx.State.Deals++
			return nil, nil
		}),
		actors.On(d.receipt, func(tx purseTx, m purse) (purse, error) {
			dealNotes.Put(tx, "receipt", m)
			return nil, nil
		}),
		actors.On(d.relay, func(tx purseTx, m deal) (purse, error) {
			d.sendLater(tx, m)
			return nil, nil
		}),
		actors.Read(d.look, func(v actors.View[purse], _ *trialpb.Nothing) (purse, error) {
			noted, _ := dealNotes.Get(v, "newest")
			return &trialpb.Purse{Balance: v.State.GetBalance(), Deals: v.State.GetDeals() + noted.GetDeals()}, nil
		}),
		actors.Do(d.file, func(ctx context.Context, m deal) (deal, error) {
			return cmp.Or(m.GetLater(), &trialpb.Deal{}), Sleep(ctx, time.Duration(m.GetNumber()%20)*time.Millisecond)
		}),
	)...)
}

// The effects of a deal. The harmless ones neither fail nor start further transactions.
var (
	harmlessEffects = []string{
		"", "", "bucket", "event", "reply", "timer", "cancel", "task", "ballast", "long", "delete", "erase", "reject",
	}
	dealEffects = append([]string{"send", "relay", "errand", "timed", "filed", "fail"}, harmlessEffects...)
)

func (d dealer) handle(tx purseTx, m deal) (purse, error) {
	tx.State.Balance += m.GetAmount()
	tx.State.Deals++
	reply := &trialpb.Purse{Balance: tx.State.GetBalance(), Deals: tx.State.GetDeals()}
	if reply.GetBalance() < -overdraftMax {
		return nil, actors.Reject("overdrawn", "the balance would be %d", reply.GetBalance())
	}
	if err := d.addEffect(tx, m); err != nil {
		return nil, err
	}
	options := []actors.SendOption{actors.Atomic()}
	if m.GetEffect() == "reply" {
		options = append(options, actors.ReplyTo(d.receipt), actors.CorrelationID(fmt.Sprint(m.GetNumber())))
	}
	if m.GetEffect() == "long" {
		reply.Ballast = make([]byte, 5000) // too much for the row of a session
	}
	for i, part := range m.GetParts() {
		if m.GetForwards() && i == len(m.GetParts())-1 {
			return dealers[part.GetKind()].deal.Forward(tx, part.GetKey(), part)
		}
		dealers[part.GetKind()].deal.Send(tx, part.GetKey(), part, options...)
	}
	return reply, nil
}

func (d dealer) addEffect(tx purseTx, m deal) error {
	note := &trialpb.Deal{Number: m.GetNumber()}
	switch m.GetEffect() {
	case "bucket":
		dealNotes.Put(tx, "newest", &trialpb.Purse{Deals: m.GetNumber()})
	case "event":
		tx.Emit(note)
	case "timer":
		d.note.Schedule(tx, note, actors.In(time.Duration(m.GetNumber()%50)*time.Millisecond), actors.Named("note"))
	case "task":
		d.file.Go(tx, note, d.note, actors.Labeled("file"))
	case "cancel":
		tx.Cancel("note")
		d.file.Cancel(tx, "file")
	case "ballast":
		tx.State.Ballast = make([]byte, 1100-len(tx.State.GetBallast()))
	case "delete", "erase":
		closePurse(tx, m)
	case "send":
		d.sendLater(tx, m.GetLater())
	case "relay":
		d.relay.Schedule(tx, m.GetLater(), actors.In(time.Millisecond))
	case "timed":
		d.deal.Schedule(tx, m.GetLater(), actors.In(time.Millisecond))
	case "filed":
		d.file.Go(tx, m, d.deal)
	case "errand":
		errand.Send(tx, fmt.Sprint(m.GetNumber()), m.GetLater(), actors.Atomic())
	case "reject":
		return actors.Reject("unwanted", "not this deal")
	case "fail":
		if m.GetNumber()%4 == 0 {
			panic("not this deal")
		}
		return errors.New("not this deal")
	}
	return nil
}

func (d dealer) sendLater(tx purseTx, m deal) {
	dealers[m.GetKind()].deal.Send(tx, m.GetKey(), m, actors.IfRejected(d.note, &trialpb.Deal{}), actors.ReplyTo(d.receipt))
}

// closePurse deletes an actor, if it has no money or can leave it to a later actor of the transaction.
func closePurse(tx purseTx, m deal) {
	if heir := slices.IndexFunc(m.GetParts(), func(p deal) bool { return p.GetKind() == "purse" }); heir >= 0 {
		m.Parts[heir].Amount += tx.State.GetBalance()
	} else if tx.State.GetBalance() != 0 {
		return
	}
	if m.GetEffect() == "erase" {
		tx.Erase()
	} else {
		tx.Delete()
	}
}

// randomDeal returns a tree of different actors, in any order.
func randomDeal(r *rand.Rand, size int, effects []string) deal {
	var all, purses []deal
	for _, i := range r.Perm(len(purseKeys) + len(stallKeys))[:size] {
		m := &trialpb.Deal{Number: 1 + r.Uint64N(1<<40)}
		m.Forwards = m.GetNumber()%3 == 0
		if i < len(purseKeys) {
			m.Kind, m.Key = "purse", purseKeys[i]
			purses = append(purses, m)
			amount := r.Int64N(21) - 10
			m.Amount += amount
			purses[0].Amount -= amount
		} else {
			m.Kind, m.Key = "stall", stallKeys[i-len(purseKeys)]
		}
		if r.IntN(2) == 0 {
			m.Effect = effects[r.IntN(len(effects))]
		}
		if slices.Contains([]string{"send", "relay", "errand"}, m.GetEffect()) {
			m.Later = randomDeal(r, 2+r.IntN(2), harmlessEffects)
		}
		if m.GetEffect() == "timed" || m.GetEffect() == "filed" {
			m.Later = dealFrom(r, m.GetKey())
		}
		if len(all) > 0 {
			sender := all[r.IntN(len(all))]
			if all[0].GetNumber()%2 == 0 { // only the sends of one handler can change their order freely
				sender = all[0]
			}
			sender.Parts = append(sender.Parts, m)
		}
		all = append(all, m)
	}
	for _, m := range all {
		// A transaction carries one forwarded reply at a time.
		for _, part := range m.GetParts() {
			isFirst := slices.IndexFunc(all, deal.GetForwards) == slices.Index(all, part)
			part.Forwards = part.GetForwards() && (m.GetEffect() != "reply" || isFirst)
		}
	}
	return all[0]
}

// dealFrom returns a harmless deal that starts at an actor.
func dealFrom(r *rand.Rand, key string) deal {
	for {
		if m := randomDeal(r, 2+r.IntN(2), harmlessEffects); m.GetKey() == key {
			return m
		}
	}
}

// makeDeal makes one deal of 1 to 7 actors. The history records the outcome.
func makeDeal(c *Client) {
	m := randomDeal(c.rng, 1+c.rng.IntN(5)+c.rng.IntN(5)/4*2, dealEffects)
	call := dealers[m.GetKind()].deal.Call
	switch c.rng.IntN(24) {
	case 0:
		m.Parts = append(m.Parts, &trialpb.Deal{Kind: "stall", Key: stallKeys[0]}) // it may name the stall twice
	case 1:
		_, _ = errand.Start(c.Context(), c, fmt.Sprint(m.GetNumber()), randomDeal(c.rng, 2+c.rng.IntN(3), harmlessEffects))
		return
	case 2, 3:
		for range 2 {
			_, _ = call(c.Context(), c, m.GetKey(), m, actors.Idempotent(fmt.Sprint(m.GetNumber())))
		}
		return
	case 4:
		_ = c.Delete(actors.ActorID{Kind: "stall", Key: stallKeys[1]})
	}
	_, _ = call(c.Context(), c, m.GetKey(), m)
}

// moneyAddsUp reads all purses and a stall as of one moment.
func moneyAddsUp(c *Client) error {
	var bound []*actors.BoundQuery[purse]
	queries := []actors.AnyQuery{dealers["stall"].look.Of(stallKeys[0], nil)}
	for _, key := range purseKeys {
		q := dealers["purse"].look.Of(key, nil)
		bound = append(bound, q)
		queries = append(queries, q)
	}
	if err := actors.ReadTogether(c.Context(), c, queries...); err != nil {
		return err
	}
	var total int64
	for _, q := range bound {
		total += q.Reply.GetBalance()
	}
	if total != 0 {
		c.env.journal.Violate(guaranteeTotal, "client %d read a total of %d", c.index, total)
	}
	return nil
}

const guaranteeTotal = "no reader sees a wrong total"

// readPurses reads in one of the ways that the checks know.
func readPurses(c *Client) {
	look := dealers["purse"].look
	key := purseKeys[c.rng.IntN(len(purseKeys))]
	switch c.rng.IntN(6) {
	case 0, 1:
		_ = moneyAddsUp(c) // faults may prevent an answer
	case 2:
		_, _ = look.Call(c.Context(), c, key, nil, actors.MaxLag(time.Second))
	default:
		_, _ = look.Call(c.Context(), c, key, nil)
	}
}

// inBursts returns a client that works for a moment in each period, at the same time as all others. That causes
// conflicts at a fraction of the cost of constant load. After the faults, it only shows that it makes progress.
func inBursts(period time.Duration, step func(c *Client)) func(c *Client) {
	return func(c *Client) {
		for c.Running() {
			for range 1 + c.rng.IntN(4) {
				step(c)
			}
			pause := period
			if c.env.faults.Over() {
				pause = 3 * period
			}
			c.Sleep(pause - c.env.scheduler.Elapsed()%pause + virtual.Between(c.rng, 0, 3*time.Millisecond))
		}
	}
}
