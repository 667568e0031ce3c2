package deploy_test

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/emptypb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/scenario"
	"github.com/ringmaster/ringmaster/actors/workflow"
	pb "github.com/ringmaster/ringmaster/examples/checkout/checkoutpb"
)

// shop describes a release of a program with wallets, a ledger and a workflow. The zero value is the
// first release.
type shop struct {
	// The names of the method of a timer, of a send, and of a task and the command for its result.
	remind, record, mail, mailed string
	// ledger is the kind of the ledger.
	ledger string
	// types selects other messages for the ledger and the workflow: "wider" ones have more fields, and "text"
	// has a string in place of a number.
	types string
	// renumbered gives the request of a task another number for its field cents.
	renumbered bool
	// tips adds a method, and audits a send to another new one.
	tips, audits bool
	// coupons adds a kind with timers and sends.
	coupons bool
	indexed bool
	// schedule adds a declared schedule with a new method.
	schedule bool
	// millis stores balances in another unit. upgrade converts them, under version 2.
	millis  bool
	upgrade func(*pb.Payment) error
	// steps are those of the workflow. With versioned, they are its version 2.
	steps     []string
	versioned bool
}

type none = emptypb.Empty

var (
	deposit = actors.NewCommand[*pb.Goods, *none]("wallet", "Deposit")
	tip     = actors.NewCommand[*pb.Goods, *none]("wallet", "Tip")
	balance = actors.NewQuery[*none, *pb.Goods]("wallet", "Balance")
	touch   = actors.NewInternalCommand[*none, *none]("wallet", "Touch")
	issue   = actors.NewCommand[*none, *none]("coupon", "Issue")
	issued  = actors.NewQuery[*none, *pb.Goods]("coupon", "Issued")
	order   = workflow.New[*pb.Goods, *pb.Goods]("order")
)

func ignore[S, Req proto.Message](*actors.Tx[S], Req) (*none, error) { return nil, nil }

func succeed[Req proto.Message](context.Context, Req) (*none, error) { return &none{}, nil }

func (s shop) behaviors() []*actors.Behavior {
	list := []*actors.Behavior{s.wallet(), ordering[*pb.Goods](s)}
	switch s.types {
	case "wider":
		list[1] = ordering[*pb.Stock](s)
		list = append(list,
			ledger(s, func(state *pb.Stock, n int64) { state.Available, state.Shipped = state.Available+n, state.Shipped+1 }))
	case "text":
		list = append(list, ledger(s, func(state *pb.Receipt, n int64) { state.Cents += n }))
	default:
		list = append(list, ledger(s, func(state *pb.Goods, n int64) { state.Quantity += n }))
	}
	if s.coupons {
		list = append(list, coupon())
	}
	return list
}

func (s shop) ledgerCommand(name string) actors.Command[*pb.Goods, *none] {
	return actors.NewInternalCommand[*pb.Goods, *none](cmp.Or(s.ledger, "ledger"), name)
}

func ledger[S proto.Message](s shop, add func(state S, n int64)) *actors.Behavior {
	options := []actors.Option{actors.On(s.ledgerCommand(cmp.Or(s.record, "Record")), func(tx *actors.Tx[S], m *pb.Goods) (*none, error) {
		add(tx.State, m.Quantity)
		return nil, nil
	})}
	if s.audits {
		options = append(options, actors.On(s.ledgerCommand("Audit"), ignore[S, *pb.Goods]))
	}
	return actors.Define(cmp.Or(s.ledger, "ledger"), options...)
}

func (s shop) wallet() *actors.Behavior {
	remind := actors.NewInternalCommand[*none, *none]("wallet", cmp.Or(s.remind, "Remind"))
	mailed := actors.NewInternalCommand[*none, *none]("wallet", cmp.Or(s.mailed, "Mailed"))
	mail := actors.NewTask[*pb.Payment, *none]("wallet", cmp.Or(s.mail, "Mail"))
	unit := int64(1)
	if s.millis {
		unit = 10
	}
	add := func(tx *actors.Tx[*pb.Payment], m *pb.Goods) (*none, error) {
		if m.Quantity < 1 || m.Quantity > 100 {
			return nil, actors.Reject("bad_amount", "%d is not between 1 and 100", m.Quantity)
		}
		tx.State.Cents += unit * m.Quantity
		remind.Schedule(tx, nil, actors.In(20*time.Minute), actors.Named("reminder"))
		s.ledgerCommand(cmp.Or(s.record, "Record")).Send(tx, "main", m)
		if s.audits {
			s.ledgerCommand("Audit").Send(tx, "main", m)
		}
		mail.Go(tx, &pb.Payment{Cents: m.Quantity}, mailed)
		return nil, nil
	}
	task := actors.Do(mail, succeed[*pb.Payment])
	if s.renumbered {
		task = actors.Do(actors.NewTask[*pb.Order, *none]("wallet", "Mail"), succeed[*pb.Order])
	}
	nothing := ignore[*pb.Payment, *none]
	options := []actors.Option{
		task, actors.On(deposit, add), actors.On(remind, nothing), actors.On(mailed, nothing), actors.On(touch, nothing),
		actors.Read(balance, func(v actors.View[*pb.Payment], _ *none) (*pb.Goods, error) {
			return &pb.Goods{Quantity: v.State.Cents / unit}, nil
		}),
	}
	if s.tips {
		options = append(options, actors.On(tip, add))
	}
	if s.indexed {
		options = append(options, actors.Index("cents"))
	}
	if s.schedule {
		sweep := actors.NewInternalCommand[*none, *none]("wallet", "Sweep")
		options = append(options, actors.On(sweep, nothing), actors.Schedule(sweep, "house", &none{}, actors.Every(5*time.Second)))
	}
	if s.upgrade != nil {
		options = append(options, actors.Version(2), actors.Upgrade(2, s.upgrade))
	}
	return actors.Define("wallet", options...)
}

func toMillis(s *pb.Payment) error {
	s.Cents *= 10
	return nil
}

func failsForLarge(s *pb.Payment) error {
	if s.Cents > 50 {
		return errors.New("the balance is too large")
	}
	return toMillis(s)
}

func coupon() *actors.Behavior {
	lapse := actors.NewInternalCommand[*none, *none]("coupon", "Lapse")
	return actors.Define("coupon",
		actors.On(issue, func(tx *actors.Tx[*pb.Goods], _ *none) (*none, error) {
			tx.State.Quantity++
			lapse.Schedule(tx, nil, actors.In(5*time.Second))
			touch.Send(tx, "w0", nil, actors.ReplyTo(lapse))
			return nil, nil
		}),
		actors.On(lapse, ignore[*pb.Goods, *none]),
		actors.Read(issued, func(v actors.View[*pb.Goods], _ *none) (*pb.Goods, error) { return v.State, nil }),
	)
}

func ordering[M proto.Message](s shop) *actors.Behavior {
	charge := actors.NewTask[M, M]("order", "Charge")
	function := func(steps []string) func(*workflow.Run, M) (M, error) {
		return func(r *workflow.Run, in M) (M, error) {
			for _, step := range steps {
				var err error
				if step == "charge" {
					_, err = workflow.Task(r, step, charge, in).Get()
				} else {
					_, err = workflow.Call(r, step, touch, "w0", &none{}).Get()
				}
				if err != nil {
					return in, err
				}
			}
			return in, nil
		}
	}
	first := []string{"reserve", "charge", "ship"}
	options := []actors.Option{actors.Do(charge, func(_ context.Context, m M) (M, error) { return m, nil })}
	if s.versioned {
		options = append(options, workflow.Version(2), workflow.KeepVersion(1, function(first)))
	}
	if s.steps != nil {
		first = s.steps
	}
	return workflow.Define(workflow.New[M, M]("order"), function(first), options...)
}

// sales returns a scenario. extra, if set, is another workload, and check another invariant.
func sales(extra, check func(c scenario.Client) error) *scenario.Scenario {
	return &scenario.Scenario{Name: "sales", New: func(scenario.Env) scenario.Run {
		b := &books{}
		run := scenario.Run{
			Workloads: []scenario.Workload{{Name: "savers", Step: b.save}, {Name: "buyers", Step: b.buy}},
			Invariants: []scenario.Invariant{
				{Name: "wallets keep their deposits", Check: b.balanced}, {Name: "every order ends", Check: b.ended},
			},
		}
		if extra != nil {
			run.Workloads = append(run.Workloads, scenario.Workload{Name: "others", Step: extra})
		}
		if check != nil {
			run.Invariants = append(run.Invariants, scenario.Invariant{Name: "others", Check: check})
		}
		return run
	}}
}

// books has what the clients of a run have done.
type books struct {
	// least and most are the acknowledged and the attempted deposits of each wallet.
	least, most [8]int64
	orders      []string
}

func (b *books) save(c scenario.Client) error {
	i := c.Rand().IntN(len(b.most))
	amount := 1 + c.Rand().Int64N(100)
	b.most[i] += amount
	_, err := deposit.Call(c.Context(), c, fmt.Sprint("w", i), &pb.Goods{Quantity: amount})
	if err == nil {
		b.least[i] += amount
	}
	return err
}

func (b *books) buy(c scenario.Client) error {
	id := fmt.Sprint("o", len(b.orders))
	_, err := order.Start(c.Context(), c, id, &pb.Goods{Quantity: 1})
	if err == nil {
		b.orders = append(b.orders, id)
	}
	c.Sleep(time.Second)
	return err
}

func (b *books) balanced(c scenario.Client) error {
	for i := range b.most {
		got, err := balance.Call(c.Context(), c, fmt.Sprint("w", i), nil)
		if err != nil {
			return err
		}
		if got.Quantity < b.least[i] || got.Quantity > b.most[i] {
			return fmt.Errorf("wallet/w%d has %d, want %d to %d", i, got.Quantity, b.least[i], b.most[i])
		}
	}
	return nil
}

func (b *books) ended(c scenario.Client) error {
	for _, id := range b.orders {
		if info, err := order.Status(c.Context(), c, id); err != nil {
			return err
		} else if !info.GetEnded() {
			return fmt.Errorf("order/%s is %s", id, info.GetStatus())
		}
	}
	return nil
}

func tipping(c scenario.Client) error {
	_, err := tip.Call(c.Context(), c, "waiter", &pb.Goods{Quantity: 1})
	return err
}

func issuing(c scenario.Client) error {
	_, err := issue.Call(c.Context(), c, fmt.Sprint("c", c.Rand().IntN(4)), nil)
	return err
}

func counting(c scenario.Client) error {
	_, err := issued.Call(c.Context(), c, "c0", nil)
	return err
}

func finding(c scenario.Client) error {
	_, err := actors.CountWhere(c.Context(), c, "wallet", "cents > 10")
	return err
}
