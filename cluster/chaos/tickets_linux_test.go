package chaos_test

import (
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"strings"
	"sync/atomic"
	"testing"

	"google.golang.org/protobuf/types/known/emptypb"
	"google.golang.org/protobuf/types/known/structpb"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/scenario"
	"github.com/ringmaster/ringmaster/cmd"
)

// TestMain makes the test binary the program of a ticket shop, if its first argument is a command.
func TestMain(m *testing.M) {
	if len(os.Args) > 1 && !strings.HasPrefix(os.Args[1], "-") {
		cmd.Program{Behaviors: ticketShop(), Scenarios: []scenario.Scenario{ticketSales()}}.Main()
	}
	m.Run()
}

// The contract of the shop. The state of a wallet has its money, which starts at 0 and may be negative, and its seats. The state of
// an event has its reserved seats.
var (
	walletBuy     = actors.NewCommand[*structpb.Struct, *emptypb.Empty]("wallet", "Buy")
	walletReceive = actors.NewCommand[*wrapperspb.Int32Value, *emptypb.Empty]("wallet", "Receive")
	walletGet     = actors.NewQuery[*emptypb.Empty, *structpb.Struct]("wallet", "Get")
	eventReserve  = actors.NewCommand[*wrapperspb.Int32Value, *emptypb.Empty]("event", "Reserve")
	eventGet      = actors.NewQuery[*emptypb.Empty, *structpb.Struct]("event", "Get")
)

// eventSeats is the capacity of an event.
const eventSeats = 1_000_000

func number(s *structpb.Struct, field string) int { return int(s.GetFields()[field].GetNumberValue()) }

func add(s *structpb.Struct, field string, n int) {
	if s.Fields == nil {
		s.Fields = map[string]*structpb.Value{}
	}
	s.Fields[field] = structpb.NewNumberValue(float64(number(s, field) + n))
}

func ticketShop() []*actors.Behavior {
	type tx = *actors.Tx[*structpb.Struct]
	get := func(v actors.View[*structpb.Struct], _ *emptypb.Empty) (*structpb.Struct, error) { return v.State, nil }
	return []*actors.Behavior{
		actors.Define("wallet",
			actors.On(walletBuy, func(tx tx, m *structpb.Struct) (*emptypb.Empty, error) {
				seller := m.GetFields()["seller"].GetStringValue()
				if seller == "" {
					return nil, actors.Reject("no_seller", "the purchase has no seller")
				}
				add(tx.State, "money", -number(m, "price"))
				walletReceive.Send(tx, seller, wrapperspb.Int32(int32(number(m, "price"))), actors.Atomic())
				for _, v := range m.GetFields()["tickets"].GetListValue().GetValues() {
					event := v.GetStructValue().GetFields()["event"].GetStringValue()
					seats := number(v.GetStructValue(), "seats")
					add(tx.State, "seats", seats)
					eventReserve.Send(tx, event, wrapperspb.Int32(int32(seats)), actors.Atomic())
				}
				return nil, nil
			}),
			actors.On(walletReceive, func(tx tx, m *wrapperspb.Int32Value) (*emptypb.Empty, error) {
				add(tx.State, "money", int(m.GetValue()))
				return nil, nil
			}),
			actors.Read(walletGet, get),
		),
		actors.Define("event",
			actors.On(eventReserve, func(tx tx, m *wrapperspb.Int32Value) (*emptypb.Empty, error) {
				add(tx.State, "seats", int(m.GetValue()))
				if number(tx.State, "seats") > eventSeats {
					return nil, actors.Reject("sold_out", "too few seats are left")
				}
				return nil, nil
			}),
			actors.Read(eventGet, get),
		),
	}
}

// purchase is one transaction: the buyer pays the seller, and gets seats of some events.
type purchase struct {
	buyer, seller string
	price         int
	tickets       []ticket
}

type ticket struct {
	event string
	seats int
}

func (p purchase) run(ctx context.Context, c actors.Client, options ...actors.CommandOption) error {
	var tickets []any
	for _, t := range p.tickets {
		tickets = append(tickets, map[string]any{"event": t.event, "seats": t.seats})
	}
	request, err := structpb.NewStruct(map[string]any{"seller": p.seller, "price": p.price, "tickets": tickets})
	if err == nil {
		_, err = walletBuy.Call(ctx, c, p.buyer, request, options...)
	}
	return err
}

// market has the keys of up to 100 actors that trade only with each other, so that one read covers them all.
type market struct {
	buyers, wallets, events []string
	// seats counts the seats of acknowledged purchases.
	seats atomic.Int64
}

func newMarket(prefix string, wallets, events int) *market {
	m := &market{}
	for i := range wallets {
		m.wallets = append(m.wallets, fmt.Sprint(prefix, "w", i))
	}
	for i := range events {
		m.events = append(m.events, fmt.Sprint(prefix, "e", i))
	}
	m.buyers = m.wallets
	return m
}

// draw returns a purchase of three events, if there are any. In one of 20, an event has too few seats.
func (m *market) draw(rng *rand.Rand) purchase {
	p := purchase{buyer: m.buyers[rng.IntN(len(m.buyers))], price: 1 + rng.IntN(1000)}
	for p.seller == "" || p.seller == p.buyer {
		p.seller = m.wallets[rng.IntN(len(m.wallets))]
	}
	for _, i := range rng.Perm(len(m.events))[:min(3, len(m.events))] {
		p.tickets = append(p.tickets, ticket{m.events[i], 1 + rng.IntN(9)})
	}
	if len(p.tickets) > 0 && rng.IntN(20) == 0 {
		p.tickets[rng.IntN(len(p.tickets))].seats = eventSeats + 1
	}
	return p
}

// holding is the state of a wallet or an event.
type holding struct{ Money, Seats int }

// holdings are indexed by key.
type holdings map[string]holding

func (h holdings) add(key string, money, seats int) {
	h[key] = holding{h[key].Money + money, h[key].Seats + seats}
}

// read returns all wallets and events as of one moment.
func (m *market) read(ctx context.Context, c actors.Client) (holdings, error) {
	bound := map[string]*actors.BoundQuery[*structpb.Struct]{}
	var queries []actors.AnyQuery
	for _, key := range m.wallets {
		bound[key] = walletGet.Of(key, &emptypb.Empty{})
		queries = append(queries, bound[key])
	}
	for _, key := range m.events {
		bound[key] = eventGet.Of(key, &emptypb.Empty{})
		queries = append(queries, bound[key])
	}
	if err := actors.ReadTogether(ctx, c, queries...); err != nil {
		return nil, err
	}
	all := holdings{}
	for key, q := range bound {
		all.add(key, number(q.Reply, "money"), number(q.Reply, "seats"))
	}
	return all, nil
}

// addUp returns the reserved seats, and an error unless money and seats add up.
func (m *market) addUp(h holdings) (reserved int, err error) {
	money, bought := 0, 0
	for _, key := range m.wallets {
		money, bought = money+h[key].Money, bought+h[key].Seats
	}
	for _, key := range m.events {
		reserved += h[key].Seats
	}
	if money != 0 || bought != reserved {
		err = fmt.Errorf("the money adds up to %d, not 0, or the wallets' %d seats are not the events' %d", money, bought, reserved)
	}
	return reserved, err
}

// ticketSales is the scenario of the shop.
func ticketSales() scenario.Scenario {
	return scenario.Scenario{Name: "sales", New: func(env scenario.Env) scenario.Run {
		m := newMarket(env.Prefix, 4, 6)
		buy := func(c scenario.Client) error {
			if err := m.draw(c.Rand()).run(c.Context(), c); actors.CodeOf(err) != actors.CodeRejected {
				return err
			}
			return nil
		}
		addUp := func(c scenario.Client) error {
			got, err := m.read(c.Context(), c)
			if err == nil {
				_, err = m.addUp(got)
			}
			return err
		}
		return scenario.Run{
			Workloads:  []scenario.Workload{{Name: "buyers", Clients: 4, Step: buy}},
			Invariants: []scenario.Invariant{{Name: "money and seats add up", Check: addUp, Always: true}},
		}
	}}
}
