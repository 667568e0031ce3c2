package life

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strconv"
	"time"

	"google.golang.org/protobuf/encoding/protojson"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/internal/dev/life/app"
	pb "github.com/ringmaster/ringmaster/internal/dev/life/app/lifepb"
)

// A feature is something that callers do all the time.
type feature struct {
	name string
	// pause is the mean time between two operations.
	pause time.Duration
	// run tells the ledger what to expect, and returns when all of that has happened.
	run func(*use) error
}

const (
	often     = 100 * time.Millisecond
	regularly = 500 * time.Millisecond
	seldom    = 1500 * time.Millisecond
)

// Actions and laws select the operations of these features.
const (
	transactionFeature = "transaction"
	localFeature       = "local transaction"
	wideFeature        = "wide transaction"
	forwardFeature     = "forward"
	bulletinFeature    = "lasting subscriber"
	timerFeature       = "timer"
	personalFeature    = "personal data"
	forgetFeature      = "erasure by a handler"
)

var features = []feature{
	{"command", often, deposit},
	{"command over HTTP", regularly, depositOverHTTP},
	{"large reply", seldom, echo},
	{"failing command", regularly, fail},
	{transactionFeature, often, pay},
	{localFeature, regularly, payWithinTag},
	{"transaction of a timer", regularly, settleLater(app.SettleByTimer)},
	{"transaction of a task", regularly, settleLater(app.SettleByTask)},
	{"rejected transaction", regularly, payAndRefuse},
	{wideFeature, regularly, payWide},
	{"rejected wide transaction", seldom, payWideAndRefuse},
	{"rejection around a handler", seldom, payFrozen},
	{forwardFeature, regularly, remit},
	{"forward to a sender", regularly, commission},
	{"rejected forward", seldom, remitFrozen},
	{"read of one moment", regularly, readTogether},
	{"stale read", regularly, readStale},
	{"send with a reply", often, transfer},
	{"chain of local sends", regularly, transferWithinTag},
	{"rejected send", regularly, transferAndRefuse},
	{"send to changing code", regularly, post},
	{"ask and derived value", regularly, confirm},
	{"topic", regularly, announce},
	{bulletinFeature, regularly, deliverToAny},
	{"lagging subscriber", 4 * seldom, deliverBurst},
	{"failing subscriber", 20 * seldom, deliverAfterFailures},
	{"watch of an actor", regularly, attend},
	{"member that leaves", seldom, joinAndLeave},
	{"member that vanishes", seldom, joinAndVanish},
	{timerFeature, regularly, remind},
	{"schedule", seldom, awaitTick},
	{"task", regularly, charge},
	{"expiry", regularly, visit},
	{"live query", regularly, followLive},
	{"watch", regularly, watch},
	{"subscription", regularly, awaitDelivery},
	{"change feed", regularly, awaitMirror},
	{"index", regularly, lookUp},
	{"workflow", regularly, completeOrder},
	{"compensation", seldom, failOrder},
	{personalFeature, seldom, enroll},
	{forgetFeature, 10 * seldom, forget},
}

func deposit(u *use) error {
	u.expect(u.account(), "/deposit", u.amount)
	return u.commit(app.Deposit, u.job())
}

func depositOverHTTP(u *use) error {
	account := u.account()
	u.expect(account, "/deposit", u.amount)
	body, _ := protojson.Marshal(u.job())
	err := u.retry(func(ctx context.Context) error {
		address := u.workload.addresses[u.random.IntN(len(u.workload.addresses))]
		path := "/v1/actors/account/" + account + "/Deposit"
		header := http.Header{"Idempotency-Key": {u.id}}
		if _, err := u.workload.life.site.request(ctx, http.MethodPost, address, path, header, body); err != nil {
			return errors.Join(errNotYet, err)
		}
		return nil
	})
	if err == nil {
		u.acknowledge()
	}
	return err
}

// echoBytes is just above the largest reply that stays in its session's row.
const echoBytes = 4200

func echo(u *use) error {
	_, err := u.call(app.Echo, u.account(), &pb.Job{Amount: echoBytes})
	return err
}

// fail makes one attempt. With an idempotency key, the Go client reports a failure as an unknown outcome.
func fail(u *use) error {
	_, err := app.Echo.Call(u.ctx, u.workload.client, u.account(), &pb.Job{Refuse: true}, actors.Idempotent(u.id))
	if !transient(err) {
		return fmt.Errorf("got the error %w, want an unknown outcome", err)
	}
	return nil
}

func pay(u *use) error {
	accounts := u.accounts(2 + u.random.IntN(2))
	u.expectPayment("", accounts)
	return u.commit(app.Pay, u.job(accounts[1:]...))
}

func (u *use) accountsWithinTag(count int) (accounts []string) {
	tag := u.random.IntN(busyAccounts)
	for _, n := range u.random.Perm(busyAccounts)[:count] {
		accounts = append(accounts, fmt.Sprintf("%s{%d}%d", cohort(u.workload.step), tag, n))
	}
	return accounts
}

// payWithinTag takes one commit.
func payWithinTag(u *use) error {
	accounts := u.accountsWithinTag(2 + u.random.IntN(2))
	u.expectPayment("", accounts)
	return u.commit(app.Pay, u.job(accounts[1:]...))
}

// payAllBusy conflicts with every other such transaction.
func payAllBusy(u *use) error {
	var accounts []string
	for _, n := range u.random.Perm(busyAccounts) {
		accounts = append(accounts, cohort(u.workload.step)+strconv.Itoa(n))
	}
	u.expectPayment("", accounts)
	return u.commit(app.Settle, u.job(accounts[1:]...))
}

// settleLater returns a feature whose command leaves its transaction to a timer or a task.
func settleLater(command app.Command) func(*use) error {
	return func(u *use) error {
		accounts := u.accounts(2)
		u.expect(accounts[0], "/set", 0)
		u.expectPayment("", accounts)
		u.relayed(u.effects[2])
		if err := u.commit(command, u.job(accounts[1])); err != nil {
			return err
		}
		return u.awaitEntry(u.effects[1])
	}
}

func payAndRefuse(u *use) error { return refusePayment(u, u.accounts(3)) }

func refusePayment(u *use, accounts []string) error {
	job := u.job(accounts[1:]...)
	job.Refuse = true
	_, err := u.call(app.Pay, accounts[0], job)
	return refused(err)
}

// readTogether reads both sides of a transaction while it runs.
func readTogether(u *use) error {
	accounts := u.accounts(2)
	u.expectPayment("", accounts)
	paid := make(chan error, 1)
	go func() { paid <- u.commit(app.Settle, u.job(accounts[1])) }()
	err := u.retry(func(ctx context.Context) error {
		debit := app.Lookup.Of(accounts[0], &pb.Job{Id: u.id + "/debit"})
		credit := app.Lookup.Of(accounts[1], &pb.Job{Id: u.id + "/credit0"})
		switch err := actors.ReadTogether(ctx, u.workload.client, debit, credit); {
		case err != nil:
			return err
		case debit.Reply.Times != credit.Reply.Times:
			return fmt.Errorf("whole: one moment has %d debits and %d credits", debit.Reply.Times, credit.Reply.Times)
		case debit.Reply.Times == 0:
			return errNotYet
		}
		return nil
	})
	return errors.Join(err, <-paid)
}

// afterDeposit makes a deposit, and repeats a check until the deposit shows.
func afterDeposit(u *use, shows func(ctx context.Context, e *effect) (bool, error)) error {
	if err := deposit(u); err != nil {
		return err
	}
	return u.retry(func(ctx context.Context) error {
		shown, err := shows(ctx, u.effects[0])
		if err == nil && !shown {
			return errNotYet
		}
		return err
	})
}

func readStale(u *use) error {
	return afterDeposit(u, func(ctx context.Context, e *effect) (bool, error) {
		entry, err := app.Lookup.Call(ctx, u.workload.client, e.actor.Key, &pb.Job{Id: e.name}, actors.MaxLag(time.Second))
		return entry.GetTimes() > 0, err
	})
}

func awaitDelivery(u *use) error {
	return afterDeposit(u, func(_ context.Context, e *effect) (bool, error) { return u.workload.life.events.has(e.place), nil })
}

func awaitMirror(u *use) error {
	return afterDeposit(u, func(_ context.Context, e *effect) (bool, error) {
		return u.workload.life.mirrors[app.Accounts].has(e.place), nil
	})
}

// watch reads an account's events from the oldest one up to that of a new deposit.
func watch(u *use) error {
	position := actors.FromStart
	return afterDeposit(u, func(ctx context.Context, e *effect) (bool, error) {
		for event, err := range actors.Watch(ctx, u.workload.client, app.Accounts, e.actor.Key, position) {
			if err != nil {
				return false, err
			}
			position = event.Position
			if booked := (&pb.Booked{}); !event.Gap && event.Decode(booked) == nil && booked.Entry == e.name {
				return true, nil
			}
		}
		return false, nil
	})
}

// followLive opens a live query before the change that it waits for.
func followLive(u *use) error {
	e := u.expect(u.account(), "/deposit", u.amount)
	seen := make(chan error, 1)
	go func() { seen <- u.awaitEntry(e) }()
	return errors.Join(u.commit(app.Deposit, u.job()), <-seen)
}

// lookUp finds a new account in its index, at the first attempt that gets an answer.
func lookUp(u *use) error {
	u.expect(u.key(), "/deposit", u.amount)
	if err := u.commit(app.Deposit, u.job()); err != nil {
		return err
	}
	return u.retry(func(ctx context.Context) error {
		for found, err := range actors.Find(ctx, u.workload.client, app.Accounts, "branch = ?", u.amount%app.Branches) {
			if err != nil || found.GetKey() == u.key() {
				return err
			}
		}
		return fmt.Errorf("copies agree: the index lacks %s", u.key())
	})
}

func transfer(u *use) error {
	accounts := u.accounts(2)
	return transferBetween(u, accounts[0], accounts[1])
}

// transferWithinTag has three turns, which may share one commit.
func transferWithinTag(u *use) error {
	accounts := u.accountsWithinTag(2)
	return transferBetween(u, accounts[0], accounts[1])
}

func transferBetween(u *use, from, to string) error {
	u.expect(from, "/debit", -u.amount)
	u.expect(to, "/credit0", u.amount)
	u.relayed(u.expect(from, "/receipt", 0))
	return u.commit(app.Transfer, u.job(to))
}

func transferAndRefuse(u *use) error {
	accounts := u.accounts(2)
	u.expect(accounts[0], "/debit", -u.amount)
	u.relayed(u.expect(accounts[0], "/refund", u.amount))
	u.passes(actors.ActorID{Kind: app.Accounts, Key: accounts[1]})
	job := u.job(accounts[1])
	job.Refuse = true
	return u.commit(app.Transfer, job)
}

func post(u *use) error {
	accounts := u.accounts(2)
	u.expect(accounts[0], "/debit", -u.amount)
	u.expect(accounts[1], "/posted", u.amount)
	return u.commit(app.Post, u.job(accounts[1]))
}

func confirm(u *use) error {
	accounts := u.accounts(2)
	u.expect(accounts[0], "/debit", -u.amount)
	u.expect(accounts[1], "/credit0", u.amount)
	u.relayed(u.expect(accounts[0], "/confirmed", 0))
	return u.commit(app.Confirm, u.job(accounts[1]))
}

func announce(u *use) error {
	accounts := u.accounts(2)
	u.expect(accounts[0], "/debit", -u.amount)
	u.expect(accounts[1], "/subscribed", 0)
	u.relayed(u.expect(accounts[1], "/heard", u.amount))
	u.passes(topicID(app.Jobs.For(u.id)))
	return u.commit(app.Announce, u.job(accounts[1]))
}

func attend(u *use) error {
	account := u.account()
	u.expect(account, "/entered", 0)
	u.expect(account, "/left", 0)
	u.passes(actors.ActorID{Kind: app.Visits, Key: u.id})
	return u.commit(app.Attend, u.job())
}

func remind(u *use) error {
	accounts := u.accounts(2)
	u.expect(accounts[0], "/set", 0)
	u.expect(accounts[0], "/debit", -u.amount)
	u.relayed(u.expect(accounts[1], "/credit0", u.amount))
	return u.commit(app.Remind, u.job(accounts[1]))
}

func charge(u *use) error {
	account := u.account()
	u.expect(account, "/started", 0)
	u.expect(account, "/reported", 0)
	u.expect(account, "/charged", u.amount)
	return u.commit(app.Charge, u.job())
}

func awaitTick(u *use) error {
	first := int64(-1)
	return u.retry(func(ctx context.Context) error {
		_, err := app.Ticks.WaitUntil(ctx, u.workload.client, "wall", &pb.Job{}, func(ticks *pb.Count) bool {
			if first < 0 {
				first = ticks.Value
			}
			return ticks.Value > first
		})
		return err
	})
}

// visit waits until a list no longer has its actor. Unlike a query, a list does not make the actor expire.
func visit(u *use) error {
	if _, err := u.call(app.Enter, u.key()+".", &pb.Job{Text: u.id}); err != nil {
		return err
	}
	return u.retry(func(ctx context.Context) error {
		count, err := actors.Count(ctx, u.workload.client, app.Visits, u.key()+".")
		if err == nil && count > 0 {
			return errNotYet
		}
		return err
	})
}

// expectOrder tells the ledger of an order, and returns its input.
func expectOrder(u *use, refuse bool) *pb.Job {
	job := u.job(u.accounts(4)...)
	job.Refuse = refuse
	buyer := job.Accounts[0]
	u.expect(buyer, ".reserve/deposit", u.amount)
	for n, seller := range job.Accounts[1:] {
		u.expectPayment(".item"+strconv.Itoa(n), []string{buyer, seller})
	}
	u.expect(buyer, ".ship/deposit", u.amount)
	if refuse {
		u.expect(buyer, ".release/deposit", -u.amount)
	} else {
		u.expect(buyer, ".close/deposit", u.amount)
	}
	u.relayed(u.effects...)
	u.workload.life.ledger.change(func() { u.everywhere = true })
	return job
}

// runOrder starts and approves an order, and returns how it has ended.
func runOrder(u *use, job *pb.Job) error {
	c := u.workload.client
	err := u.retry(func(ctx context.Context) error {
		_, err := app.Order.Start(ctx, c, u.id, job)
		return err
	})
	if err != nil {
		return err
	}
	u.acknowledge()
	err = u.retry(func(ctx context.Context) error {
		_, err := app.Approve.Call(ctx, c, u.id, &pb.Job{}, actors.Idempotent(u.id+"approve"))
		return err
	})
	if err != nil {
		return err
	}
	return awaitOrder(u, u.id)
}

func awaitOrder(u *use, id string) error {
	return u.retry(func(ctx context.Context) error {
		_, err := app.Order.Wait(ctx, u.workload.client, id)
		return err
	})
}

func completeOrder(u *use) error {
	if err := runOrder(u, expectOrder(u, false)); err != nil {
		return err
	}
	return u.retry(func(ctx context.Context) error {
		for _, err := range app.Order.Progress(ctx, u.workload.client, u.id, 0) {
			return err
		}
		return errors.New("once: the run has lost its report")
	})
}

func failOrder(u *use) error { return refused(runOrder(u, expectOrder(u, true))) }

// secretOf returns the personal data of an operation. No other text contains it.
func secretOf(id string) string { return "QZPERSONAL" + id + "WX" }

// describe creates a profile with personal data.
func describe(u *use) error {
	at := place{actors.ActorID{Kind: app.Profiles, Key: u.key()}, secretOf(u.id)}
	u.workload.life.ledger.expect(u.operation, &effect{place: at})
	return u.commit(app.Describe, &pb.Job{Text: secretOf(u.id)})
}

// enroll spreads personal data: to a profile, to a topic, to a run with a map and a child, to the rejection of a transaction, and to a
// forwarded reply.
func enroll(u *use) error {
	if err := describe(u); err != nil {
		return err
	}
	if err := identify(u); err != nil {
		return err
	}
	if _, err := u.call(app.Share, u.key(), u.job()); err != nil {
		return err
	}
	if _, err := u.call(app.Apply, u.account(), u.job(u.key())); refused(err) != nil {
		return refused(err)
	}
	return u.retry(func(ctx context.Context) error {
		_, err := app.Onboarding.Execute(ctx, u.workload.client, u.key(), &pb.Job{Id: u.key(), Text: secretOf(u.id)})
		return err
	})
}

func forget(u *use) error {
	if err := describe(u); err != nil {
		return err
	}
	ledger := u.workload.life.ledger
	ledger.change(func() { u.effects[0].least = 0 })
	var failure *actors.Error
	if _, err := u.call(app.Forget, u.key(), &pb.Job{}); err != nil && !(errors.As(err, &failure) && failure.Committed) {
		return err
	}
	ledger.change(func() { u.effects[0].most = 0 })
	return nil
}
