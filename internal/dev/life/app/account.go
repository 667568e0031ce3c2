package app

import (
	"context"
	"errors"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	pb "github.com/ringmaster/ringmaster/internal/dev/life/app/lifepb"
)

// Accounts is the kind of accounts. Every key is an account, and any balance is allowed.
const Accounts = "account"

// A Command is a command of an account.
type Command = actors.Command[*pb.Job, *pb.Job]

func command(name string) Command { return actors.NewCommand[*pb.Job, *pb.Job](Accounts, name) }

func internal(name string) Command {
	return actors.NewInternalCommand[*pb.Job, *pb.Job](Accounts, name)
}

// The methods of accounts. An entry's name is the job's ID, a slash, and the part that the comment names.
var (
	// Deposit books "deposit".
	Deposit = command("Deposit")
	// Pay books "debit", and "credit0", "credit1", ... at the job's accounts, in one transaction.
	Pay = command("Pay")
	// Settle is Pay for workflows, so that a repair can select either.
	Settle = command("Settle")
	// SettleByTimer and SettleByTask book "set". A timer or a task's result then runs Settle.
	SettleByTimer = command("SettleByTimer")
	SettleByTask  = command("SettleByTask")
	// Apply books "debit", in a transaction with the profile that the job names. A profile rejects it.
	Apply = command("Apply")
	// Transfer books "debit", and sends "credit0". Then it books "receipt", or "refund" after a rejection.
	Transfer = command("Transfer")
	// Post books "debit", and sends "posted". The receiver panics in a broken release, and for a job with Refuse.
	Post = command("Post")
	// Remind books "set", and starts a timer that books "debit" and sends "credit0". It cancels a second timer.
	Remind = command("Remind")
	// Charge books "started", and runs a task. Its report books "reported", and its result "charged". It cancels a second task.
	Charge = command("Charge")
	// Echo changes nothing, and replies with Amount bytes. It fails for a job with Refuse.
	Echo = command("Echo")
	// Close deletes the account.
	Close = command("Close")
	// Lookup returns the entry whose name is the job's ID.
	Lookup = actors.NewQuery[*pb.Job, *pb.Entry](Accounts, "Lookup")
	// State returns the account's state.
	State = actors.NewQuery[*pb.Job, *pb.Account](Accounts, "State")

	credit    = internal("Credit")
	posted    = internal("Posted")
	receipt   = internal("Receipt")
	refund    = internal("Refund")
	due       = internal("Due")
	reported  = internal("Reported")
	charged   = internal("Charged")
	forbidden = internal("Forbidden")

	collect = actors.NewTask[*pb.Job, *pb.Job](Accounts, "Collect")
	approve = actors.NewTask[*pb.Job, *pb.Job](Accounts, "Approve")
	doomed  = actors.NewTask[*pb.Job, *pb.Job](Accounts, "Doomed")

	entries = actors.NewBucket[*pb.Entry]("entries")
)

// Branches is the number of values of an account's indexed field.
const Branches = 7

type accountTx = actors.Tx[*pb.Account]

func (r Release) account() *actors.Behavior {
	options := []actors.Option{
		actors.On(Deposit, booking("deposit", 1)),
		actors.On(Pay, pay),
		actors.On(Settle, pay),
		actors.On(SettleByTimer, settleByTimer),
		actors.On(SettleByTask, settleByTask),
		actors.On(Apply, apply),
		actors.On(Transfer, transfer),
		actors.On(Post, post),
		actors.On(Remind, remind),
		actors.On(Charge, charge),
		actors.On(Echo, echo),
		actors.On(Close, closeAccount),
		actors.On(credit, onCredit),
		actors.On(posted, r.onPosted),
		actors.On(receipt, booking("receipt", 0)),
		actors.On(refund, booking("refund", 1)),
		actors.On(due, onDue),
		actors.On(reported, onReport),
		actors.On(charged, onCharged),
		actors.On(forbidden, booking("forbidden", 1)),
		actors.Read(Lookup, lookup),
		actors.Read(State, func(v actors.View[*pb.Account], _ *pb.Job) (*pb.Account, error) { return v.State, nil }),
		actors.DoWith(collect, persistent, runCollect),
		actors.DoWith(doomed, persistent, runDoomed),
		actors.DoWith(approve, persistent, func(_ context.Context, m *pb.Job) (*pb.Job, error) { return m, nil }),
		actors.Limit(collect, actors.TaskLimit{Rate: 200, Concurrency: 20}),
		actors.Index("branch"),
	}
	if r.Number%2 == 1 {
		options = append(options, actors.Index("balance"))
	}
	return actors.Define(Accounts, slices.Concat(options, accountRelations(), accountQueues(), accountForwards())...)
}

// book records an effect. One that happens twice shows in the entry.
func book(tx *accountTx, name string, amount int64) {
	entry, found := entries.Get(tx, name)
	if !found {
		entry = &pb.Entry{}
	}
	entries.Put(tx, name, &pb.Entry{Amount: entry.Amount + amount, Times: entry.Times + 1})
	tx.State.Balance += amount
	tx.State.Branch = (tx.State.Balance%Branches + Branches) % Branches
	tx.Emit(&pb.Booked{Entry: name})
}

// booking returns a handler that books a multiple of the job's amount.
func booking(part string, factor int64) func(*accountTx, *pb.Job) (*pb.Job, error) {
	return func(tx *accountTx, m *pb.Job) (*pb.Job, error) {
		book(tx, m.Id+"/"+part, factor*m.Amount)
		return m, nil
	}
}

// creditOf returns the request for the job's nth account. Its text is the part of the entry's name.
func creditOf(m *pb.Job, n int) *pb.Job {
	return &pb.Job{Id: m.Id, Amount: m.Amount, Text: "credit" + strconv.Itoa(n), Refuse: m.Refuse && n == len(m.Accounts)-1}
}

func onCredit(tx *accountTx, m *pb.Job) (*pb.Job, error) {
	book(tx, m.Id+"/"+m.Text, m.Amount)
	if m.Refuse {
		return nil, actors.Reject("refused", "the job asks for a rejection")
	}
	return m, nil
}

func pay(tx *accountTx, m *pb.Job) (*pb.Job, error) {
	book(tx, m.Id+"/debit", -m.Amount*int64(len(m.Accounts)))
	for n, to := range m.Accounts {
		credit.Send(tx, to, creditOf(m, n), actors.Atomic())
	}
	return m, nil
}

func settleByTimer(tx *accountTx, m *pb.Job) (*pb.Job, error) {
	book(tx, m.Id+"/set", 0)
	Settle.Schedule(tx, m, actors.In(300*time.Millisecond))
	return m, nil
}

func settleByTask(tx *accountTx, m *pb.Job) (*pb.Job, error) {
	book(tx, m.Id+"/set", 0)
	approve.Go(tx, m, Settle)
	return m, nil
}

func apply(tx *accountTx, m *pb.Job) (*pb.Job, error) {
	book(tx, m.Id+"/debit", -m.Amount)
	review.Send(tx, m.Accounts[0], &pb.Job{}, actors.Atomic())
	return m, nil
}

func transfer(tx *accountTx, m *pb.Job) (*pb.Job, error) {
	book(tx, m.Id+"/debit", -m.Amount)
	credit.Send(tx, m.Accounts[0], creditOf(m, 0), actors.ReplyTo(receipt), actors.IfRejected(refund, m))
	return m, nil
}

func post(tx *accountTx, m *pb.Job) (*pb.Job, error) {
	book(tx, m.Id+"/debit", -m.Amount)
	posted.Send(tx, m.Accounts[0], m)
	return m, nil
}

func (r Release) onPosted(tx *accountTx, m *pb.Job) (*pb.Job, error) {
	book(tx, m.Id+"/posted", m.Amount)
	if r.Broken || m.Refuse {
		panic("this handler is broken on purpose")
	}
	return m, nil
}

func remind(tx *accountTx, m *pb.Job) (*pb.Job, error) {
	book(tx, m.Id+"/set", 0)
	due.Schedule(tx, m, actors.In(300*time.Millisecond))
	forbidden.Schedule(tx, m, actors.In(24*time.Hour), actors.Named(m.Id))
	return m, nil
}

func onDue(tx *accountTx, m *pb.Job) (*pb.Job, error) {
	if !tx.Cancel(m.Id) {
		book(tx, m.Id+"/timer-lost", 0)
	}
	book(tx, m.Id+"/debit", -m.Amount)
	credit.Send(tx, m.Accounts[0], creditOf(m, 0))
	return m, nil
}

func charge(tx *accountTx, m *pb.Job) (*pb.Job, error) {
	book(tx, m.Id+"/started", 0)
	doomed.Go(tx, m, forbidden, actors.Labeled(m.Id))
	collect.Go(tx, m, charged, actors.OnProgress(reported))
	return m, nil
}

// runCollect reports once, and fails in its first attempt.
func runCollect(ctx context.Context, m *pb.Job) (*pb.Job, error) {
	found, err := actors.LastReport(ctx, &pb.Job{})
	if err != nil || found {
		return m, err
	}
	return nil, errors.Join(actors.Report(ctx, m), errors.New("the first attempt fails on purpose"))
}

// runDoomed fails until its task is canceled.
func runDoomed(context.Context, *pb.Job) (*pb.Job, error) {
	return nil, errors.New("this task fails on purpose")
}

// onReport books only the first report, because an attempt may report after its successor has started.
func onReport(tx *accountTx, m *pb.Job) (*pb.Job, error) {
	if !entries.Has(tx, m.Id+"/reported") {
		book(tx, m.Id+"/reported", 0)
	}
	return m, nil
}

func onCharged(tx *accountTx, m *pb.Job) (*pb.Job, error) {
	doomed.Cancel(tx, m.Id)
	book(tx, m.Id+"/charged", m.Amount)
	return m, nil
}

func echo(_ *accountTx, m *pb.Job) (*pb.Job, error) {
	if m.Refuse {
		return nil, errors.New("this command fails on purpose")
	}
	return &pb.Job{Text: strings.Repeat("x", int(m.Amount))}, nil
}

func closeAccount(tx *accountTx, m *pb.Job) (*pb.Job, error) {
	tx.Delete()
	return m, nil
}

func lookup(v actors.View[*pb.Account], m *pb.Job) (*pb.Entry, error) {
	if entry, found := entries.Get(v, m.Id); found {
		return entry, nil
	}
	return &pb.Entry{}, nil
}
