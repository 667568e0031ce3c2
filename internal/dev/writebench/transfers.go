//go:build linux

package main

import (
	"context"
	"fmt"
	"strconv"
	"sync/atomic"

	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/examples/bank"
	"github.com/ringmaster/ringmaster/examples/bank/bankpb"
	"github.com/ringmaster/ringmaster/internal/load"
	"github.com/ringmaster/ringmaster/messages"
)

// A transfer moves 1 between two of a job's accounts, unless the payer lacks it. The total is checked after each run.

// deposit is the first balance of each account.
const deposit = 1_000_000_000

// checkTotal makes a run fail unless the balances add up at its end.
func (r *run) checkTotal(balance func(ctx context.Context, account int) (int64, error)) {
	r.verify = func() error {
		var total atomic.Int64
		err := r.fill(func(ctx context.Context, account int) error {
			n, err := balance(ctx, account)
			total.Add(n)
			return err
		})
		if want := deposit * int64(r.keys); err == nil && total.Load() != want {
			return fmt.Errorf("the balances add up to %d, not %d", total.Load(), want)
		}
		return err
	}
}

// transferGo uses the Go client as "ringmaster bench" does.
func transferGo(accounts load.Accounts) func(*run) error {
	return func(r *run) error {
		accounts.Count = r.keys
		conn, err := dialGo(r)
		if err != nil {
			return err
		}
		err = r.fill(func(ctx context.Context, account int) error {
			_, err := bank.Open.Call(ctx, conn, accounts.Key(account), &bankpb.OpenRequest{Deposit: deposit})
			return err
		})
		if err != nil {
			return err
		}
		r.checkTotal(func(ctx context.Context, account int) (int64, error) {
			funds, err := bank.Balance.Call(ctx, conn, accounts.Key(account), &bankpb.BalanceRequest{})
			return funds.GetBalance(), err
		})
		for range r.callers {
			r.load.Chain(func(done func(error)) {
				from, to := accounts.Transfer()
				request, _ := proto.Marshal(&bankpb.TransferRequest{To: accounts.Key(to), Amount: 1}) // it is valid
				call := &messages.Call{Kind: "account", Key: accounts.Key(from), Method: "Pay", Payload: request}
				conn.Go(call, func(reply *messages.Reply) { done(actors.FromReply(reply)) })
			})
		}
		return nil
	}
}

// transferEtcd reads both accounts in one request, and writes them with a Txn that compares their revisions.
func transferEtcd(r *run) error {
	conns, err := dialEtcd(r)
	if err != nil {
		return err
	}
	err = r.fill(func(ctx context.Context, account int) error {
		_, err := conns[account%len(conns)].Put(ctx, strconv.Itoa(account), strconv.Itoa(deposit))
		return err
	})
	if err != nil {
		return err
	}
	r.checkTotal(func(ctx context.Context, account int) (int64, error) {
		reply, err := conns[account%len(conns)].Get(ctx, strconv.Itoa(account))
		if err != nil {
			return 0, err
		}
		return strconv.ParseInt(string(reply.Kvs[0].Value), 10, 64)
	})
	r.startBlocking(func(ctx context.Context, caller int) error {
		from, to := load.Accounts{Count: r.keys}.Transfer()
		return moveInEtcd(ctx, conns[caller%len(conns)], [2]string{strconv.Itoa(from), strconv.Itoa(to)})
	})
	return nil
}

// moveInEtcd makes one transfer. The first read needs no majority, because the Txn checks it, and a Txn that fails
// returns the new values.
func moveInEtcd(ctx context.Context, conn *clientv3.Client, keys [2]string) error {
	reads := []clientv3.Op{clientv3.OpGet(keys[0], clientv3.WithSerializable()), clientv3.OpGet(keys[1], clientv3.WithSerializable())}
	reply, err := conn.Txn(ctx).Then(reads...).Commit()
	for err == nil {
		var unchanged []clientv3.Cmp
		var writes []clientv3.Op
		for i, delta := range []int64{-1, 1} {
			stored := reply.Responses[i].GetResponseRange().Kvs[0]
			balance, err := strconv.ParseInt(string(stored.Value), 10, 64)
			if err != nil || balance+delta < 0 {
				return fmt.Errorf("account %s has %q", keys[i], stored.Value)
			}
			unchanged = append(unchanged, clientv3.Compare(clientv3.ModRevision(keys[i]), "=", stored.ModRevision))
			writes = append(writes, clientv3.OpPut(keys[i], strconv.FormatInt(balance+delta, 10)))
		}
		reply, err = conn.Txn(ctx).If(unchanged...).Then(writes...).Else(reads...).Commit()
		if err == nil && reply.Succeeded {
			break
		}
	}
	return err
}
