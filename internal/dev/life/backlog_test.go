package life

import (
	"context"
	"fmt"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/dev/life/app"
	pb "github.com/ringmaster/ringmaster/internal/dev/life/app/lifepb"
)

// drainBacklog lets two masters leave a backlog of sends to a third. The receiver queues them in a bucket, and loses its
// own master while it works through that queue.
func (l *life) drainBacklog() {
	const items = 2 * app.FloodSize
	l.alongside("backlog", func(u *use) error {
		sender := u.key()
		receiver := sender + "-queue"
		for first := int64(0); first < items; first += app.FloodSize {
			u.expect(sender, fmt.Sprint("/flood", first), 0)
			job := &pb.Job{Id: u.id, Amount: first, Accounts: []string{receiver}}
			err := u.retry(func(ctx context.Context) error {
				_, err := app.Flood.Call(ctx, u.workload.client, sender, job, actors.Idempotent(fmt.Sprint(u.id, "flood", first)))
				return err
			})
			if err != nil {
				return err
			}
			u.acknowledge()
			l.killMasterOf(sender)
		}
		l.await("true: the sender's new master counts its backlog", func() error {
			var actor apitypes.ActorView
			err := l.attempt(l.ctx, "actor", "inspect", app.Accounts+"/"+sender, "-o", "json").decode(&actor)
			if err == nil && actor.SendsTotal != items {
				err = fmt.Errorf("it has %d sends, want %d", actor.SendsTotal, items)
			}
			return err
		})

		u.expect(receiver, "/deposit", 0)
		var booked []*effect
		for n := range items {
			booked = append(booked, u.expect(receiver, fmt.Sprint("/item", n), 1))
		}
		if _, err := u.call(app.Deposit, receiver, &pb.Job{Id: u.id}); err != nil {
			return err
		}
		u.acknowledge()
		l.try("failing", "retry", "--all", app.Accounts+"/"+receiver)
		if err := u.awaitEntry(booked[0]); err != nil {
			return err
		}
		l.killMasterOf(receiver)
		return u.awaitEntry(booked[items-1])
	})
}

// killMasterOf kills and starts the master of an account.
func (l *life) killMasterOf(account string) {
	partition := l.partitionOf(actors.ActorID{Kind: app.Accounts, Key: account})
	status := l.awaitStatus("a master of "+account, func(r *report) bool {
		return uint64(len(r.Partitions)) > partition && r.Partitions[partition].Master != ""
	})
	master := status.Partitions[partition].Master
	l.kill(master)
	l.start(master)
	l.awaitReady(master)
}
