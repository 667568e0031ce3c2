package life

import (
	"errors"
	"fmt"
	"os"
	"strings"

	"google.golang.org/protobuf/encoding/protojson"

	"github.com/ringmaster/ringmaster/cluster/webhook"
	"github.com/ringmaster/ringmaster/cmd"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/dev/life/app"
	pb "github.com/ringmaster/ringmaster/internal/dev/life/app/lifepb"
)

// This file has the actions on calls, runs, background work and subscriptions.

func jsonOf(job *pb.Job) string {
	text, _ := protojson.Marshal(job)
	return string(text)
}

// callAndFence resolves one call that has run, and one before it arrives.
func (l *life) callAndFence() {
	l.alongside("command", func(u *use) error {
		actor := u.expect(u.account(), "/deposit", u.amount).actor.String()
		l.run("call", actor, "Deposit", jsonOf(u.job()), "--idempotency-key", u.id)
		u.acknowledge()
		l.awaitOutput("committed", "outcome", actor, "Deposit", "--idempotency-key", u.id)
		l.awaitOutput("fenced", "outcome", actor, "Deposit", "--idempotency-key", u.id+"-late")
		if o := l.try("call", actor, "Deposit", jsonOf(u.job()), "--idempotency-key", u.id+"-late"); o.code == cmd.ExitOK {
			return fmt.Errorf("true: a fenced call has run: %s", o)
		}
		return l.findEntry(actor, u.id+"/deposit", u.amount)
	})
}

// findEntry pages through an account's bucket, from the entries of one use on, and checks the amount of one entry.
func (l *life) findEntry(actor, name string, amount int64) error {
	useID, _, _ := strings.Cut(name, "/")
	for start := []string{"--from", useID}; start[1] != ""; {
		var page apitypes.EntriesView
		l.read(&page, append([]string{"actor", "inspect", actor, "--bucket", "entries", "--limit", "2"}, start...)...)
		for _, e := range page.Entries {
			entry := &pb.Entry{}
			if e.Key == name && protojson.Unmarshal(e.Value, entry) == nil && entry.GetAmount() == amount {
				return nil
			}
		}
		start = []string{"--from-hex", page.NextHex}
	}
	return fmt.Errorf("true: 'actor inspect' shows no entry %s of %s with the amount %d", name, actor, amount)
}

// pause leaves the end of the pause to the advice of status.
func (l *life) pause() {
	l.run("pause")
	l.letWork(2)
}

func (l *life) pauseTasks() {
	l.run("pause", "tasks")
	l.letWork(3)
	l.run("resume", "tasks")
}

// discard ends a send that can never succeed.
func (l *life) discard() {
	l.alongside("send to changing code", func(u *use) error {
		job := u.job(u.key() + "-receiver")
		job.Refuse = true
		u.expect(u.key(), "/debit", -u.amount)
		if err := u.commit(app.Post, job); err != nil {
			return err
		}
		receiver := app.Accounts + "/" + job.Accounts[0]
		l.awaitOutput(receiver, "failing", receiver)
		l.await("the end of the send", func() error {
			var result struct{ Discarded int }
			o := l.attempt(l.ctx, "failing", "discard", "--all", receiver, "--yes", "-o", "json")
			if err := o.decode(&result); err != nil || result.Discarded > 0 {
				return err
			}
			return l.requireNoSends(u.key())
		})
		return nil
	})
}

// requireNoSends fails while an account has undelivered sends.
func (l *life) requireNoSends(account string) error {
	var actor struct{ Sends []any }
	l.read(&actor, "actor", "inspect", app.Accounts+"/"+account)
	if len(actor.Sends) > 0 {
		return errors.New("the send is still there")
	}
	return nil
}

// fork runs an order from the command line, and a fork that repeats all its effects but the first.
func (l *life) fork() {
	l.alongside("workflow", func(u *use) error {
		job := expectOrder(u, false)
		run := "order/" + u.id
		l.run("workflow", "start", run, jsonOf(job))
		u.acknowledge()
		l.run("workflow", "signal", run, "Approve", "{}", "--idempotency-key", u.id+"approve")
		if err := awaitOrder(u, u.id); err != nil {
			return err
		}
		l.run("workflow", "fork", run, u.id+"-fork", "--from", "stall")
		l.ledger.change(func() {
			for _, repeated := range u.effects[1:] {
				repeated.least, repeated.most = 2, 2
			}
			u.torn = forkRepeatsEffect
		})
		return awaitOrder(u, u.id+"-fork")
	})
}

// cancelRun cancels an order that waits for its approval.
func (l *life) cancelRun() {
	l.alongside("compensation", func(u *use) error {
		job := u.job(u.accounts(2)...)
		reserved := u.expect(job.Accounts[0], ".reserve/deposit", u.amount)
		released := u.expect(job.Accounts[0], ".release/deposit", -u.amount)
		l.run("workflow", "start", "order/"+u.id, jsonOf(job))
		if err := u.awaitEntry(reserved); err != nil {
			return err
		}
		l.run("workflow", "cancel", "order/"+u.id)
		u.acknowledge()
		l.awaitOutput("canceled", "workflow", "status", "order/"+u.id)
		return u.awaitEntry(released)
	})
}

// eventsName is the subscription to the events of accounts. A change feed has the name of its kind.
const eventsName = "events"

func (l *life) secretFile(secret webhook.Secret) string {
	file := l.site.path("secret")
	l.must(os.WriteFile(file, []byte(secret.Text()), 0o600))
	return file
}

// subscribe creates all subscriptions.
func (l *life) subscribe() {
	l.createSubscription(eventsName, l.events.secret, "--kind", app.Accounts)
	for _, kind := range copiedKinds {
		l.createFeed(kind)
	}
}

func (l *life) createFeed(kind string) {
	l.createSubscription(kind, l.mirrors[kind].secret, "--kind", kind, "--changes")
}

func (l *life) createSubscription(name string, secret webhook.Secret, flags ...string) {
	command := []string{"subscription", "create", name, "--url", l.endpoints[name], "--secret-file", l.secretFile(secret)}
	l.run(append(command, flags...)...)
}

// skipEvents sets an event aside that the endpoint refuses, and sends it again later.
func (l *life) skipEvents() {
	l.alongside("subscription", func(u *use) error {
		l.events.change(func() { l.events.refusing = u.key() })
		u.expect(u.key(), "/deposit", u.amount)
		if err := u.commit(app.Deposit, u.job()); err != nil {
			return err
		}
		l.awaitOutput(u.key(), "subscription", "show", eventsName)
		l.await("a skipped event", func() error {
			l.try("subscription", "skip", eventsName, "failing")
			if o := l.try("subscription", "show", eventsName); !strings.Contains(o.stdout, "skipped") {
				return fmt.Errorf("%s", o)
			}
			return nil
		})
		l.events.change(func() { l.events.refusing = "" })
		l.run("subscription", "resend", eventsName, "skipped")
		return nil
	})
}

// replaceFeed deletes a change feed, so that its mirror misses changes, and creates it again.
func (l *life) replaceFeed() {
	kind := copiedKinds[l.random.IntN(len(copiedKinds))]
	if o := l.try("subscription", "delete", kind, "--yes"); o.code != cmd.ExitNotFound {
		l.must(o.err())
	}
	l.letWork(2)
	l.createFeed(kind)
}
