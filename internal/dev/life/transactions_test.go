package life

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/client"
	"github.com/ringmaster/ringmaster/internal/dev/life/app"
	pb "github.com/ringmaster/ringmaster/internal/dev/life/app/lifepb"
)

// This file has the features with wide transactions, forwarded replies and actors.Around.

// A wide transaction has more accounts than the cluster has groups, so some of them share a group.
const wideMin, wideMax = 6, 12

func (u *use) wideAccounts() []string { return u.accounts(wideMin + u.random.IntN(wideMax-wideMin+1)) }

// narrowOrWideAccounts returns at least three accounts: within a tag, a few from anywhere, or those of a wide transaction.
func (u *use) narrowOrWideAccounts() []string {
	switch u.random.IntN(4) {
	case 0:
		return u.accountsWithinTag(3 + u.random.IntN(2))
	case 1:
		return u.accounts(3)
	}
	return u.wideAccounts()
}

func payWide(u *use) error {
	accounts := u.wideAccounts()
	u.expectPayment("", accounts)
	return u.commit(app.Pay, u.job(accounts[1:]...))
}

func payWideAndRefuse(u *use) error { return refusePayment(u, u.wideAccounts()) }

// payFrozen has two accounts that reject. The caller must get the rejection of the earlier one, whichever group runs first.
func payFrozen(u *use) error {
	accounts := u.wideAccounts()
	frozen := u.random.Perm(len(accounts))[:2]
	accounts[slices.Min(frozen)] += app.Frozen + "earlier"
	accounts[slices.Max(frozen)] += app.Frozen + "later"
	_, err := u.call(app.Pay, accounts[0], u.job(accounts[1:]...))
	return rejectedWith("earlier", err)
}

// remitFrozen has a rejection at any place: before the forward, on its way, or after the reply was given.
func remitFrozen(u *use) error {
	accounts := u.narrowOrWideAccounts()
	accounts[u.random.IntN(len(accounts))] += app.Frozen + "frozen"
	_, err := u.call(app.Remit, accounts[0], u.job(accounts[1:]...))
	return rejectedWith("frozen", err)
}

// abandonTransactions lets a crowd pay two busy accounts, with less time than that takes. Each caller that is told that its
// payment did not run pays again, so a wrong refusal shows as an entry that was booked twice.
func (l *life) abandonTransactions() {
	const callers, timeout = 1000, 400 * time.Millisecond
	var refused, unknown atomic.Int64
	l.inParallel("abandoned transaction", callers, func(u *use, _ int) error {
		u.amount = 1
		accounts := []string{u.key(), cohort(l.step) + "shop", cohort(l.step) + "tax"}
		u.expectPayment("", accounts)
		ctx, cancel := context.WithTimeout(u.ctx, timeout)
		defer cancel()
		_, err := app.Pay.Call(ctx, u.workload.client, accounts[0], u.job(accounts[1:]...))
		if actors.CodeOf(err) == actors.CodeOutcomeUnknown {
			unknown.Add(1)
			return nil
		}
		if transient(err) {
			refused.Add(1)
			_, err = u.call(app.Pay, accounts[0], u.job(accounts[1:]...))
		}
		if err == nil {
			u.acknowledge()
		}
		return err
	})
	l.t.Logf("of %d payments, %d were refused, and %d have an unknown outcome", callers, refused.Load(), unknown.Load())
}

// A forward is a call whose reply comes from another actor.
type forward struct {
	command    app.Command
	key        string
	job, reply *pb.Job
	// first is the effect at the called actor.
	first *effect
}

// call makes one attempt, and checks the reply. All attempts have the same idempotency key.
func (f *forward) call(ctx context.Context, c *client.Client, receipt *actors.Receipt) error {
	got, err := f.command.Call(ctx, c, f.key, f.job, actors.Idempotent(f.job.Id+f.command.Name()), actors.WithReceipt(receipt))
	var failure *actors.Error
	switch {
	case errors.As(err, &failure) && failure.Committed: // without %w, so that nobody retries
		return fmt.Errorf("once: %s of %s at %s has lost its reply: %s", f.command, f.job.Id, f.key, failure.Message)
	case err == nil && !proto.Equal(got, f.reply):
		return fmt.Errorf("once: %s of %s at %s has the reply %.150q, want %.150q", f.command, f.job.Id, f.key, got, f.reply)
	}
	return err
}

func remit(u *use) error {
	accounts := u.narrowOrWideAccounts()
	return remitBetween(u, accounts[u.random.IntN(2):]) // two accounts need only one forward
}

func remitBetween(u *use, accounts []string) error {
	u.expectPayment("", accounts)
	job := u.job(accounts[1:]...)
	f := &forward{command: app.Remit, key: accounts[0], job: job, reply: app.Statement(job, accounts[1]), first: u.effects[0]}
	ledger := u.workload.life.ledger
	ledger.change(func() { u.forward = f })
	receipt := &actors.Receipt{}
	if err := u.retry(func(ctx context.Context) error { return f.call(ctx, u.workload.client, receipt) }); err != nil {
		return err
	}
	ledger.change(func() { f.first.receipt = receipt })
	u.acknowledge()
	return nil
}

// checkForwards repeats each new forward that has taken effect, even if a restore or a recovery has ended its caller.
func (l *life) checkForwards(c *client.Client) {
	var forwards []*forward
	l.ledger.each(func(o *operation) {
		if f := o.forward; f != nil && f.first.least > 0 {
			forwards = append(forwards, f)
		}
		o.forward = nil
	})
	for _, f := range forwards {
		var receipt actors.Receipt
		l.await("an answer to a repeated forward", func() error {
			err := f.call(l.ctx, c, &receipt)
			if !transient(err) {
				l.must(err)
			}
			return err
		})
		if !receipt.Replayed {
			l.t.Fatalf("once: %s of %s at %s has run again", f.command, f.job.Id, f.key)
		}
	}
	l.note("%d repeated forwards got their replies", len(forwards))
}

// commission gets a forwarded reply through ReplyTo, of an ordinary or an atomic send.
func commission(u *use) error {
	accounts := u.narrowOrWideAccounts()
	job := u.job(accounts[1:]...)
	set := u.expect(accounts[0], "/set", 0)
	u.expectPayment("", accounts[1:])
	u.relayed(u.expect(accounts[0], "/statement-of-"+accounts[2], int64(len(app.Statement(job, accounts[2]).Text))))
	if u.random.IntN(2) == 0 {
		u.workload.life.ledger.change(func() { set.transaction = u.id })
		return u.commit(app.CommissionAtomically, job)
	}
	u.relayed(u.effects[2:]...)
	return u.commit(app.Commission, job)
}

// identify stores personal data in a passport, and lets an account forward it.
func identify(u *use) error {
	u.passes(actors.ActorID{Kind: app.Passports, Key: u.key()})
	if _, err := u.call(app.Issue, u.key(), &pb.Job{Text: secretOf(u.id)}); err != nil {
		return err
	}
	f := &forward{command: app.Identify, key: u.account(), job: u.job(u.key()), reply: &pb.Job{Text: secretOf(u.id)}}
	return u.retry(func(ctx context.Context) error { return f.call(ctx, u.workload.client, nil) })
}
