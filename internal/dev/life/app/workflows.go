package app

import (
	"context"
	"strconv"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/workflow"
	pb "github.com/ringmaster/ringmaster/internal/dev/life/app/lifepb"
)

// The workflows. An entry's name is the job's ID, a dot, the step's name, a slash, and the method's part.
var (
	// Order deposits at its first account ("reserve"), waits for Approve, and maps over the further accounts. Each item is a
	// transaction from the first account ("item0", "item1", ...). A child deposits too ("ship"), and so does the last step
	// ("close"). With Refuse, the run fails before that step. Its compensation withdraws the first deposit ("release").
	Order = workflow.New[*pb.Job, *pb.Job]("order")
	// Approve continues an order.
	Approve = workflow.NewSignal[*pb.Job]("order", "Approve")
	// Shipment is the child of an order, with the order's ID.
	Shipment = workflow.New[*pb.Job, *pb.Job]("shipment")
	// Onboarding passes the job's text to the items of a map, and to a child.
	Onboarding = workflow.New[*pb.Job, *pb.Count]("onboarding")

	settle   = actors.NewTask[*pb.Job, *pb.Job]("order", "Settle")
	quote    = actors.NewTask[*pb.Job, *pb.Job]("order", "Quote")
	stall    = actors.NewTask[*pb.Job, *pb.Job]("order", "Stall")
	withdraw = actors.NewTask[*pb.Job, *pb.Job]("order", "Withdraw")
	check    = actors.NewTask[*pb.Job, *pb.Job]("onboarding", "Check")
)

// retention is the shortest that workflows allow.
const retention = time.Minute

func (r Release) order() *actors.Behavior {
	running, kept := uint32(1), uint32(2)
	if r.Number%2 == 1 {
		running, kept = kept, running
	}
	return workflow.Define(Order, r.orderFunction(running),
		workflow.Version(running),
		workflow.KeepVersion(kept, r.orderFunction(kept)),
		workflow.Accept(Approve),
		workflow.Retention(retention),
		actors.DoWith(settle, persistent, runSettle),
		actors.DoWith(quote, persistent, runQuote),
		actors.DoWith(stall, persistent, runStall),
		actors.DoWith(withdraw, persistent, runEcho),
		workflow.Progress[*pb.Job](quote),
	)
}

func stepOf(in *pb.Job, step string, amount int64) *pb.Job {
	return &pb.Job{Id: in.Id + "." + step, Amount: amount}
}

// orderFunction returns a version of the function. Version 2 sleeps once more.
func (r Release) orderFunction(version uint32) func(*workflow.Run, *pb.Job) (*pb.Job, error) {
	return func(run *workflow.Run, in *pb.Job) (*pb.Job, error) {
		buyer := in.Accounts[0]
		run.SetAttribute("buyer", buyer)
		release := workflow.UndoCall(Deposit, buyer, stepOf(in, "release", -in.Amount))
		if _, err := workflow.Call(run, "reserve", Deposit, buyer, stepOf(in, "reserve", in.Amount), release).Get(); err != nil {
			return nil, err
		}
		Approve.Receive(run, "approval", 0)
		if r.Broken {
			panic("this function is broken on purpose")
		}
		if version == 2 {
			run.Sleep("cool off", 50*time.Millisecond)
		}
		winner := workflow.Task(run, "quote", quote, in)
		loser := workflow.Task(run, "stall", stall, in, workflow.UndoTask(withdraw, in))
		workflow.First(run, "offer", winner, loser)
		loser.Cancel()
		if _, err := workflow.Map(run, "settle", settle, itemsOf(in)); err != nil {
			return nil, err
		}
		if _, err := workflow.Child(run, "ship", Shipment, in.Id, in).Get(); err != nil {
			return nil, err
		}
		if in.Refuse {
			return nil, actors.Reject("refused", "the job asks for a failure")
		}
		return workflow.Call(run, "close", Deposit, buyer, stepOf(in, "close", in.Amount)).Get()
	}
}

// itemsOf returns the items of an order's map. Each names its payer, and then its payee.
func itemsOf(in *pb.Job) []*pb.Job {
	var items []*pb.Job
	for n, seller := range in.Accounts[1:] {
		item := stepOf(in, "item"+strconv.Itoa(n), in.Amount)
		item.Accounts = []string{in.Accounts[0], seller}
		items = append(items, item)
	}
	return items
}

func runSettle(ctx context.Context, m *pb.Job) (*pb.Job, error) {
	task := actors.RunningTask(ctx)
	payment := &pb.Job{Id: m.Id, Amount: m.Amount, Accounts: m.Accounts[1:]}
	return Settle.Call(ctx, task.Client, m.Accounts[0], payment, actors.Idempotent(task.ID))
}

func runQuote(ctx context.Context, m *pb.Job) (*pb.Job, error) {
	return m, actors.Report(ctx, m)
}

func runEcho(_ context.Context, m *pb.Job) (*pb.Job, error) { return m, nil }

// runStall loses its race, and returns when the run cancels it.
func runStall(ctx context.Context, _ *pb.Job) (*pb.Job, error) {
	<-ctx.Done()
	return nil, ctx.Err()
}

func shipment() *actors.Behavior {
	return workflow.Define(Shipment, func(run *workflow.Run, in *pb.Job) (*pb.Job, error) {
		if run.Round() == 1 {
			run.Sleep("pack", 100*time.Millisecond)
			return Shipment.Continue(run, in)
		}
		return workflow.Call(run, "ship", Deposit, in.Accounts[0], stepOf(in, "ship", in.Amount)).Get()
	}, workflow.Retention(retention))
}

// onboardingItems are enough to reach most partitions.
const onboardingItems = 12

func onboarding() *actors.Behavior {
	function := func(run *workflow.Run, in *pb.Job) (*pb.Count, error) {
		items := make([]*pb.Job, onboardingItems)
		for n := range items {
			items[n] = &pb.Job{Text: in.Text, Amount: int64(n)}
		}
		results, err := workflow.Map(run, "check", check, items)
		if err == nil && in.Id != "" {
			_, err = workflow.Child(run, "references", Onboarding, in.Id+".references", &pb.Job{Text: in.Text}).Get()
		}
		return &pb.Count{Value: int64(len(results))}, err
	}
	// The test deletes these runs itself, together with their profiles.
	return workflow.Define(Onboarding, function, actors.DoWith(check, persistent, runEcho))
}
