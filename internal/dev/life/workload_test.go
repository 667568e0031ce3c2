package life

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/client"
	"github.com/ringmaster/ringmaster/internal/dev/life/app"
	pb "github.com/ringmaster/ringmaster/internal/dev/life/app/lifepb"
)

const (
	// attemptTimeout limits one attempt of a call.
	attemptTimeout = 10 * time.Second
	// The accounts of one step are a few busy ones, and many that are seldom used.
	busyAccounts, quietAccounts = 6, 2000
)

// A workload uses all features at once, each from its own goroutine.
type workload struct {
	life      *life
	client    *client.Client
	addresses []string
	step      int

	cancel context.CancelFunc
	// ending is closed when each feature is to start its last operation.
	ending  chan struct{}
	callers sync.WaitGroup
	// wakers end the pause of each feature.
	wakers []chan struct{}
	// ended counts operations.
	ended atomic.Int64
}

// startWork starts a workload, unless one runs.
func (l *life) startWork() {
	if l.work != nil {
		return
	}
	ctx, cancel := context.WithCancel(l.ctx)
	w := &workload{life: l, client: l.soakClient, step: l.step, cancel: cancel, ending: make(chan struct{})}
	if !l.soaking() {
		w.client = l.dial()
	}
	w.addresses = l.site.Addresses()
	for _, f := range features {
		if l.soaking() {
			f.pause *= soakSlowdown
		}
		seed := l.random.Uint64()
		wake := make(chan struct{})
		w.wakers = append(w.wakers, wake)
		w.callers.Go(func() { w.repeat(ctx, f, wake, rand.New(rand.NewPCG(seed, 0))) })
	}
	l.work = w
}

func (l *life) dial() (c *client.Client) {
	l.await("a connection", func() (err error) {
		ctx, cancel := context.WithTimeout(l.ctx, attemptTimeout)
		defer cancel()
		addresses := l.site.addressesOf(l.site.members)
		c, err = client.Dial(ctx, addresses, client.WithCurrentTLS(l.site.adminTLS), client.WithTimeout(attemptTimeout))
		return err
	})
	return c
}

func (w *workload) repeat(ctx context.Context, f feature, wake <-chan struct{}, random *rand.Rand) {
	for last := false; ; {
		if w.use(ctx, f, random) != nil || last {
			return
		}
		pause := time.NewTimer(time.Duration(random.Int64N(2 * int64(f.pause))))
		select {
		case <-pause.C:
		case <-wake:
		case <-w.ending:
			last = true
		case <-ctx.Done():
		}
		pause.Stop()
	}
}

// hurry starts an operation of each feature that has none in flight.
func (w *workload) hurry() {
	for _, wake := range w.wakers {
		select {
		case wake <- struct{}{}:
		default:
		}
	}
}

// use runs one operation to its end. It reports every error except the end of ctx.
func (w *workload) use(ctx context.Context, f feature, random *rand.Rand) error {
	if ctx.Err() != nil {
		return ctx.Err()
	}
	ledger := w.life.ledger
	u := &use{workload: w, ctx: ctx, random: random, operation: ledger.begin(f.name), amount: 1 + random.Int64N(99)}
	w.life.coverage.enter(f.name)
	defer w.life.coverage.leave(f.name)
	if err := f.run(u); err != nil {
		if ctx.Err() == nil {
			w.life.t.Errorf("%s %s: %v", f.name, u.id, err)
		}
		return err
	}
	ledger.change(func() { u.operation.ended = time.Now() })
	w.ended.Add(1)
	return nil
}

// alongside runs one operation beside the workload, in the story's goroutine.
func (l *life) alongside(name string, run func(*use) error) {
	ctx, cancel := context.WithTimeout(l.ctx, *patience)
	defer cancel()
	l.startWork()
	if err := l.work.use(ctx, feature{name: name, run: run}, rand.New(rand.NewPCG(l.random.Uint64(), 0))); err != nil {
		l.t.Fatalf("%s: %v", name, err)
	}
}

// inParallel runs n operations with a client of their own, and waits for them. It needs no workload.
// The operations end for the ledger at the next check, so they may leave effects under way.
func (l *life) inParallel(name string, n int, run func(u *use, i int) error) {
	ctx, cancel := context.WithTimeout(l.ctx, *patience)
	defer cancel()
	w := &workload{life: l, client: l.dial(), step: l.step}
	defer w.client.Close()
	errs := make([]error, n)
	var callers sync.WaitGroup
	for i := range n {
		u := &use{workload: w, ctx: ctx, operation: l.ledger.begin(name)}
		callers.Go(func() { errs[i] = run(u, i) })
	}
	callers.Wait()
	l.must(law(name, summarize(slices.DeleteFunc(errs, func(err error) bool { return err == nil }))))
}

// letWork waits until the workload has ended about a second's worth of operations, n times.
func (l *life) letWork(n int64) {
	const operationsPerSecond = 50
	goal := l.work.ended.Load() + n*operationsPerSecond
	l.await("alive: progress of the workload", func() error {
		if l.work.ended.Load() < goal {
			return errors.New("too few operations have ended")
		}
		return nil
	})
}

// finishWork lets each feature end its operation, and one new operation.
func (l *life) finishWork() {
	w := l.work
	close(w.ending)
	l.await("alive: the end of all operations", func() error {
		if open := l.coverage.inFlight(); len(open) > 0 {
			return fmt.Errorf("these features have not ended: %q", open)
		}
		return nil
	})
	timeout := time.AfterFunc(*patience, func() {
		l.t.Errorf("alive: new operations of these features don't end: %q", l.coverage.inFlight())
		w.cancel()
	})
	w.callers.Wait()
	timeout.Stop()
	l.abandonWork()
}

// abandonWork ends all callers. The outcomes of their operations stay unknown.
func (l *life) abandonWork() {
	w := l.work
	if w == nil {
		return
	}
	l.work = nil
	w.cancel()
	w.callers.Wait()
	if !l.soaking() {
		w.client.Close()
	}
}

// A use is the caller's side of one operation.
type use struct {
	*operation
	workload *workload
	ctx      context.Context
	random   *rand.Rand
	amount   int64
	// preferred is the next account that the operation chooses, if set.
	preferred string
}

// cohort is the start of the keys that a step creates. The test deletes them two steps later, except those of step 0.
func cohort(step int) string { return "s" + strconv.Itoa(step) + "-" }

// key returns the key of an actor that belongs to this operation.
func (u *use) key() string { return cohort(u.workload.step) + u.id }

// accounts returns n different accounts.
func (u *use) accounts(n int) []string {
	chosen := map[string]bool{}
	var keys []string
	for len(keys) < n {
		if key := u.account(); !chosen[key] {
			chosen[key] = true
			keys = append(keys, key)
		}
	}
	return keys
}

func (u *use) account() string {
	if key := u.preferred; key != "" {
		u.preferred = ""
		return key
	}
	step := u.workload.step
	switch draw := u.random.IntN(200); {
	case draw == 0 && !u.workload.life.soaking(): // these accounts grow for a whole life
		return cohort(0) + strconv.Itoa(u.random.IntN(busyAccounts))
	case draw < 30:
		return cohort(max(step-1, 1)) + strconv.Itoa(u.random.IntN(quietAccounts))
	case draw < 70:
		return cohort(step) + strconv.Itoa(u.random.IntN(busyAccounts))
	}
	return cohort(step) + strconv.Itoa(u.random.IntN(quietAccounts))
}

func (u *use) job(accounts ...string) *pb.Job {
	return &pb.Job{Id: u.id, Amount: u.amount, Accounts: accounts}
}

// expect tells the ledger of an entry, whose name continues the operation's ID.
func (u *use) expect(account, name string, amount int64) *effect {
	at := place{actors.ActorID{Kind: app.Accounts, Key: account}, u.id + name}
	return u.workload.life.ledger.expect(u.operation, &effect{place: at, amount: amount})
}

// expectPayment tells the ledger of a transaction in which the first account pays each other one.
func (u *use) expectPayment(step string, accounts []string) {
	effects := []*effect{u.expect(accounts[0], step+"/debit", -u.amount*int64(len(accounts)-1))}
	for n, account := range accounts[1:] {
		effects = append(effects, u.expect(account, step+"/credit"+strconv.Itoa(n), u.amount))
	}
	u.workload.life.ledger.change(func() {
		for _, e := range effects {
			e.transaction = u.id + step
		}
	})
}

// passes tells the ledger of actors that take part without an effect.
func (u *use) passes(ids ...actors.ActorID) {
	u.workload.life.ledger.change(func() { u.via = append(u.via, ids...) })
}

// relayed tells the ledger that background work of other actors causes some effects.
func (u *use) relayed(effects ...*effect) {
	u.workload.life.ledger.change(func() {
		for _, e := range effects {
			e.relayed = true
		}
	})
}

func (u *use) acknowledge() { u.workload.life.ledger.acknowledge(u.operation) }

// errNotYet makes retry repeat an attempt.
var errNotYet = errors.New("not yet")

// retry repeats an attempt until it has a final answer.
func (u *use) retry(attempt func(ctx context.Context) error) error {
	pause := time.NewTicker(100 * time.Millisecond)
	defer pause.Stop()
	for attempts := 1; ; attempts++ {
		ctx, cancel := context.WithTimeout(u.ctx, attemptTimeout)
		err := attempt(ctx)
		timedOut := ctx.Err() != nil
		cancel()
		if err == nil || (!timedOut && !errors.Is(err, errNotYet) && !transient(err)) {
			return err
		}
		if u.ctx.Err() == nil && (attempts%100 == 0 || timedOut) {
			u.workload.life.note("%s %s, attempt %d: %v", u.feature, u.id, attempts, err)
		}
		select {
		case <-pause.C:
		case <-u.ctx.Done():
			return errors.Join(u.ctx.Err(), err)
		}
	}
}

func transient(err error) bool {
	var failure *actors.Error
	if errors.As(err, &failure) && failure.RetryAfter > 0 {
		return true // an account backs off after the panics of a broken release
	}
	code := actors.CodeOf(err)
	return code == actors.CodeUnavailable || code == actors.CodeOverloaded || code == actors.CodeOutcomeUnknown
}

// call runs a command once, by repeating it with one idempotency key.
func (u *use) call(command app.Command, key string, job *pb.Job) (*actors.Receipt, error) {
	receipt := &actors.Receipt{}
	return receipt, u.retry(func(ctx context.Context) error {
		_, err := command.Call(ctx, u.workload.client, key, job, actors.Idempotent(u.id+command.Name()), actors.WithReceipt(receipt))
		return err
	})
}

// commit runs the command that has the operation's first effect, and causes all others. It returns when they have happened.
func (u *use) commit(command app.Command, job *pb.Job) error {
	receipt, err := u.call(command, u.effects[0].actor.Key, job)
	if err != nil {
		return err
	}
	u.workload.life.ledger.change(func() { u.effects[0].receipt = receipt })
	u.acknowledge()
	return u.awaitEntries()
}

// awaitEntries waits with live queries until each expected entry exists.
func (u *use) awaitEntries() error {
	for _, e := range u.effects[1:] {
		if e.transaction != "" {
			continue // the reply has promised it, and a repair may take it back
		}
		if err := u.awaitEntry(e); err != nil {
			return err
		}
	}
	return nil
}

// awaitEntry waits with a live query.
func (u *use) awaitEntry(e *effect) error {
	query := app.Lookup
	if e.actor.Kind == app.Peers {
		query = app.Heard
	}
	return u.retry(func(ctx context.Context) error {
		exists := func(entry *pb.Entry) bool { return entry.Times > 0 }
		_, err := query.WaitUntil(ctx, u.workload.client, e.actor.Key, &pb.Job{Id: e.name}, exists)
		return err
	})
}

// refused checks that an error is the rejection that a job has asked for.
func refused(err error) error { return rejectedWith("refused", err) }

func rejectedWith(code string, err error) error {
	if actors.RejectionOf(err).GetCode() != code {
		return fmt.Errorf("got the error %w, want the rejection '%s'", err, code)
	}
	return nil
}
