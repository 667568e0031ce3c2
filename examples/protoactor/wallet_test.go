package protoactor

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"sync"
	"testing"
	"time"

	grains "github.com/asynkron/protoactor-go/cluster"
	provider "github.com/asynkron/protoactor-go/cluster/clusterproviders/test"
	"github.com/asynkron/protoactor-go/cluster/identitylookup/disthash"
	"github.com/asynkron/protoactor-go/remote"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster"
	pb "github.com/ringmaster/ringmaster/examples/protoactor/walletpb"
)

// A step is one call and its expected reply: a balance, or the code of a rejection.
type step struct {
	wallet  string
	request any
	want    string
}

var balance = &pb.BalanceRequest{}

var script = []step{
	{"ann", balance, "0"},
	{"ann", &pb.Amount{Cents: 100}, "100"},
	{"ann", &pb.Amount{Cents: -1}, "bad_amount"},
	{"ann", &pb.Amount{Cents: centsMax}, "bad_amount"},
	{"ann", &pb.Payment{To: "bob", Cents: 30}, "70"},
	{"bob", balance, "30"},
	{"ann", &pb.Payment{To: "bob", Cents: 71}, "bad_payment"},
	{"ann", &pb.Payment{To: "ann", Cents: 1}, "bad_payment"},
	{"ann", &pb.Payment{Cents: 1}, "bad_payment"},
	{"bob", &pb.Payment{To: "ann", Cents: 5}, "25"},
	{"ann", balance, "75"},
}

var afterScript = []step{{"ann", balance, "75"}, {"bob", balance, "25"}}

func TestSameReplies(t *testing.T) {
	t.Parallel()
	play(t, startGrains(t, newStore()), script...)
	play(t, startNode(t, t.TempDir()), script...)
}

func TestStateSurvivesRestart(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	n := startNode(t, dir)
	play(t, n, script...)
	if err := n.Kill(); err != nil {
		t.Fatal(err)
	}
	play(t, startNode(t, dir), afterScript...)
}

// The grain passes the receiver's error on to its caller. The behavior has replied by then,
// and takes the money back.
func TestReceiverRejects(t *testing.T) {
	t.Parallel()
	for side, reply := range map[side]string{startGrains(t, newStore()): "bad_amount", startNode(t, t.TempDir()): "9"} {
		play(t, side,
			step{"full", &pb.Amount{Cents: centsMax}, fmt.Sprint(centsMax)},
			step{"ann", &pb.Amount{Cents: 10}, "10"},
			step{"ann", &pb.Payment{To: "full", Cents: 1}, reply},
			step{"ann", balance, "10"},
			step{"full", balance, fmt.Sprint(centsMax)})
	}
}

func TestImport(t *testing.T) {
	t.Parallel()
	store := newStore()
	n := startNode(t, t.TempDir())
	play(t, startGrains(t, store), script...)
	runImport := func() {
		if err := Import(t.Context(), n.Client(), maps.All(store.states)); err != nil {
			t.Fatal(err)
		}
	}
	runImport()
	play(t, n, afterScript...)

	// A second run must not undo what happened since the first.
	play(t, n, step{"ann", &pb.Amount{Cents: 1}, "76"})
	runImport()
	play(t, n, step{"ann", balance, "76"})

	// A later refund could overflow such a balance.
	tooRich := map[string]*pb.Account{"eve": {Cents: centsMax + 1}}
	if err := Import(t.Context(), n.Client(), maps.All(tooRich)); actors.CodeOf(err) != actors.CodeRejected {
		t.Errorf("the import of a balance above the limit ended with %v", err)
	}
}

// A side is one of the two implementations.
type side interface {
	call(ctx context.Context, s step) (*pb.Funds, error)
}

// play makes the calls in order and checks their replies. It repeats a query to a behavior
// until the reply matches, because a send arrives after its sender has replied.
func play(t *testing.T, side side, steps ...step) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	_, sends := side.(node)
	for i, s := range steps {
		got := describe(side.call(ctx, s))
		for got != s.want && sends && s.request == balance && ctx.Err() == nil {
			got = describe(side.call(t.Context(), s))
		}
		if got != s.want {
			t.Fatalf("%T, step %d, %s gets %T{%[4]v}: got %s, want %s", side, i+1, s.wallet, s.request, got, s.want)
		}
	}
}

func describe(funds *pb.Funds, err error) string {
	if e, ok := errors.AsType[*grains.GrainErrorResponse](err); ok {
		return e.Reason
	}
	if r := actors.RejectionOf(err); r != nil {
		return r.GetCode()
	}
	if err != nil {
		return err.Error()
	}
	return fmt.Sprint(funds.Cents)
}

// member is a Proto.Actor cluster of one member, on loopback.
type member struct{ *grains.Cluster }

// grainFactory guards the generated code's global factory, which belongs to one member at a time.
var grainFactory sync.Mutex

func startGrains(t *testing.T, store Store) member {
	grainFactory.Lock()
	t.Cleanup(grainFactory.Unlock)
	c := grains.New(newSystem(), grains.Configure("wallets", provider.NewTestProvider(provider.NewInMemAgent()), disthash.New(),
		remote.Configure("127.0.0.1", 0), grains.WithKinds(Kind(store))))
	c.StartMember()
	t.Cleanup(func() { c.Shutdown(false) })
	return member{c}
}

func (m member) call(_ context.Context, s step) (*pb.Funds, error) {
	c, key := m.Cluster, s.wallet
	switch request := s.request.(type) {
	case *pb.Amount:
		return pb.GetWalletGrainClient(c, key).Deposit(request)
	case *pb.Payment:
		return pb.GetWalletGrainClient(c, key).Pay(request)
	default:
		return pb.GetWalletGrainClient(c, key).Balance(balance)
	}
}

// node is a Ringmaster cluster of one node, on loopback.
type node struct{ *cluster.Node }

func startNode(t *testing.T, dir string) node {
	t.Helper()
	const anyPort = "127.0.0.1:0"
	n, err := cluster.Start(t.Context(), cluster.Config{
		Dir: dir, Listen: anyPort, PeerListen: anyPort, GossipListen: anyPort,
		Behaviors: []*actors.Behavior{Behavior()}, Logger: slog.New(slog.DiscardHandler),
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { n.Kill() })
	select {
	case <-n.Ready():
	case err := <-n.Fatal():
		t.Fatal(err)
	}
	return node{n}
}

func (n node) call(ctx context.Context, s step) (*pb.Funds, error) {
	c := n.Client()
	key := s.wallet
	switch request := s.request.(type) {
	case *pb.Amount:
		return pb.NewWalletActorClient(c).Deposit(ctx, key, request)
	case *pb.Payment:
		return pb.NewWalletActorClient(c).Pay(ctx, key, request)
	default:
		return pb.NewWalletActorClient(c).Balance(ctx, key, balance)
	}
}

// memoryStore stands in for the grains' database.
type memoryStore struct {
	mu     sync.Mutex
	states map[string]*pb.Account
}

func newStore() *memoryStore { return &memoryStore{states: map[string]*pb.Account{}} }

func (s *memoryStore) Load(identity string) (*pb.Account, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return &pb.Account{Cents: s.states[identity].GetCents()}, nil
}

func (s *memoryStore) Save(identity string, state *pb.Account) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.states[identity] = state
	return nil
}
