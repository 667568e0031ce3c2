package bench

import (
	"context"
	"encoding/json"
	"fmt"
	"math"
	"slices"
	"sync/atomic"

	"golang.org/x/sync/errgroup"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/client"
	"github.com/ringmaster/ringmaster/cmd/internal/exit"
	"github.com/ringmaster/ringmaster/internal/load"
	"github.com/ringmaster/ringmaster/messages"
)

const (
	// Transfer is the name of the workload of Transfers.
	Transfer = "transfer"
	// TransferKind is the behavior of examples/bank.
	TransferKind = "account"
	// deposit is the first balance of each account. Each transfer moves 1.
	deposit = 1_000_000_000
	// concurrentCalls limits the calls that open and read accounts.
	concurrentCalls = 256
	// At skewMax, nearly all transfers are between two accounts.
	skewMax = 10
)

// Transfers is a measurement of transactions, each of which moves money between two random accounts.
type Transfers struct {
	cfg                Config
	client             *client.Client
	receipts           *Receipts
	choice             load.Accounts
	open, pay, balance *actors.Method
	accounts           []account
}

// account is one actor with the outcomes of its transfers.
type account struct {
	key string
	// payTo is the request that pays the account.
	payTo []byte
	// known is the sum of the acknowledged transfers. unsureIn and unsureOut count those with an unknown outcome.
	known, unsureIn, unsureOut atomic.Int64
}

// NewTransfers prepares a measurement. b is this program's behavior of TransferKind, or nil.
func NewTransfers(cfg Config, choice load.Accounts, b *actors.Behavior) (*Transfers, error) {
	choice.Count = cfg.Keys
	receivers := choice.Receivers
	t := &Transfers{cfg: cfg, choice: choice}
	if b != nil {
		t.open, _ = b.Method("Open")
		t.pay, _ = b.Method("Pay")
		t.balance, _ = b.Method("Balance")
	}
	switch {
	case t.open == nil || t.pay == nil || t.balance == nil:
		return nil, exit.Errorf(exit.Usage, "--workload %s: this program does not include the behavior of examples/bank", Transfer)
	case cfg.Keys < 2:
		return nil, exit.Errorf(exit.Usage, "--keys %d: a transfer needs two accounts", cfg.Keys)
	case receivers < 0 || receivers >= cfg.Keys:
		return nil, exit.Errorf(exit.Usage, "--receivers %d must be between 0 and %d, so that others can pay", receivers, cfg.Keys-1)
	case choice.Tags < 0 || choice.Tags > cfg.Keys/2:
		return nil, exit.Errorf(exit.Usage, "--tags %d must be between 0 and %d, so that each has two accounts", choice.Tags, cfg.Keys/2)
	case choice.Tags > 1 && receivers > 0:
		return nil, exit.Errorf(exit.Usage, "--receivers needs at most one tag, because transfers stay within their tags")
	case math.IsNaN(choice.Skew) || choice.Skew < 0 || choice.Skew > skewMax:
		return nil, exit.Errorf(exit.Usage, "--skew %v must be between 0 and %d", choice.Skew, skewMax)
	}
	prefix := newPrefix()
	t.accounts = make([]account, cfg.Keys)
	for i := range t.accounts {
		a := &t.accounts[i]
		a.key = prefix + choice.Key(i)
		request, err := t.pay.DecodeJSON(fmt.Appendf(nil, `{"to":%q,"amount":1}`, a.key))
		if err != nil {
			return nil, exit.Errorf(exit.Usage, "--workload %s: %w", Transfer, err)
		}
		a.payTo = request
	}
	return t, nil
}

// Name is the workload's name.
func (*Transfers) Name() string { return Transfer }

// Verifiable is always true.
func (*Transfers) Verifiable() bool { return true }

// Measure opens the accounts, runs the clients and returns their results. receipts may be nil.
func (t *Transfers) Measure(ctx context.Context, c *client.Client, receipts *Receipts) (*Report, error) {
	t.client, t.receipts = c, receipts
	request, err := t.open.DecodeJSON(fmt.Appendf(nil, `{"deposit":%d}`, deposit))
	if err == nil {
		err = t.callEach(ctx, t.open, request, func(int, []byte) error { return nil })
	}
	if err != nil {
		return nil, fmt.Errorf("open the accounts of examples/bank, which the nodes must serve: %w", err)
	}
	report := measure(ctx, t.cfg, func(l *load.Load) {
		for range t.cfg.Clients {
			l.Chain(t.send)
		}
	})
	report.Workload, report.Keys = Transfer, len(t.accounts)
	report.Receivers, report.Tags, report.Skew = t.choice.Receivers, t.choice.Tags, t.choice.Skew
	return report, nil
}

// send starts one transfer.
func (t *Transfers) send(done func(error)) {
	from, to := t.choice.Transfer()
	payer, payee := &t.accounts[from], &t.accounts[to]
	call := &messages.Call{
		Kind: TransferKind, Key: payer.key, Method: t.pay.Name, Payload: payee.payTo, TimeoutMs: uint32(t.cfg.Timeout.Milliseconds()),
	}
	t.client.Go(call, func(reply *messages.Reply) {
		if reply.GetCode() == messages.Code_CODE_OK {
			payer.known.Add(-1)
			payee.known.Add(1)
			if t.receipts != nil {
				t.receipts.Add(actors.ReceiptOf(call, reply))
			}
		} else if outcomeUnknown(reply.GetCode()) {
			payer.unsureOut.Add(1)
			payee.unsureIn.Add(1)
		}
		done(actors.FromReply(reply))
	})
}

// Verify compares each balance with the outcomes of its transfers, and adds them up.
func (t *Transfers) Verify(ctx context.Context, report *Report) {
	balances, err := t.balances(ctx)
	// A transfer with an unknown outcome may take effect between the reads of its accounts.
	for changed := report.Unknown > 0; changed && err == nil; {
		before := balances
		balances, err = t.balances(ctx)
		changed = !slices.Equal(before, balances)
	}
	if err != nil {
		report.ErrorSample = "verification: " + err.Error()
		report.Unread = len(t.accounts)
		return
	}
	t.compare(balances, report)
}

func (t *Transfers) compare(balances []int64, report *Report) {
	report.Verified, report.ExpectedTotal = len(t.accounts), deposit*int64(len(t.accounts))
	for i, balance := range balances {
		a := &t.accounts[i]
		surplus := balance - deposit - a.known.Load()
		report.Total += balance
		report.Lost += max(-surplus-a.unsureOut.Load(), 0)
		report.Duplicated += max(surplus-a.unsureIn.Load(), 0)
	}
}

func (t *Transfers) balances(ctx context.Context) ([]int64, error) {
	balances := make([]int64, len(t.accounts))
	return balances, t.callEach(ctx, t.balance, nil, func(i int, payload []byte) error {
		reply, err := t.balance.EncodeJSON(payload)
		if err != nil {
			return err
		}
		var funds struct {
			Balance int64 `json:"balance,string"`
		}
		err = json.Unmarshal(reply, &funds)
		balances[i] = funds.Balance
		return err
	})
}

// callEach calls a method of each account, and passes the replies to take, concurrently.
func (t *Transfers) callEach(ctx context.Context, m *actors.Method, request []byte, take func(i int, reply []byte) error) error {
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(concurrentCalls)
	for i := range t.accounts {
		group.Go(func() error {
			ctx, cancel := context.WithTimeout(ctx, t.cfg.Timeout)
			defer cancel()
			id := actors.ActorID{Kind: TransferKind, Key: t.accounts[i].key}
			reply, err := t.client.Invoke(ctx, actors.Invocation{Actor: id, Method: m.Name, Payload: request, Query: m.Query})
			if err != nil {
				return fmt.Errorf("%s: %w", id, err)
			}
			return take(i, reply)
		})
	}
	return group.Wait()
}
