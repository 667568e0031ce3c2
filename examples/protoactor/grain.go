package protoactor

import (
	"github.com/asynkron/protoactor-go/cluster"

	pb "github.com/ringmaster/ringmaster/examples/protoactor/walletpb"
)

// Store is the database in which grains keep their states.
type Store interface {
	// Load returns an empty account for an unknown identity.
	Load(identity string) (*pb.Account, error)
	Save(identity string, state *pb.Account) error
}

// Kind is the wallet as a Proto.Actor grain.
func Kind(store Store) *cluster.Kind {
	return pb.NewWalletKind(func() pb.Wallet { return &grain{store: store} }, idleAfter)
}

type grain struct {
	store Store
	state *pb.Account
}

func (g *grain) Init(ctx cluster.GrainContext) {
	var err error
	g.state, err = g.store.Load(ctx.Identity())
	if err != nil {
		panic(err)
	}
}

func (g *grain) Terminate(cluster.GrainContext)      {}
func (g *grain) ReceiveDefault(cluster.GrainContext) {}

func (g *grain) Deposit(m *pb.Amount, ctx cluster.GrainContext) (*pb.Funds, error) {
	if m.Cents <= 0 || m.Cents > centsMax-g.state.Cents {
		return nil, cluster.NewGrainErrorResponsef("bad_amount", "cannot deposit %d", m.Cents)
	}
	return g.add(ctx, m.Cents)
}

func (g *grain) Pay(m *pb.Payment, ctx cluster.GrainContext) (*pb.Funds, error) {
	if m.To == "" || m.To == ctx.Identity() || m.Cents <= 0 || m.Cents > g.state.Cents {
		return nil, cluster.NewGrainErrorResponsef("bad_payment", "cannot pay %d to %q", m.Cents, m.To)
	}
	if _, err := pb.GetWalletGrainClient(ctx.Cluster(), m.To).Deposit(&pb.Amount{Cents: m.Cents}); err != nil {
		return nil, err
	}
	return g.add(ctx, -m.Cents) // a crash before this line creates money
}

func (g *grain) Balance(*pb.BalanceRequest, cluster.GrainContext) (*pb.Funds, error) {
	return &pb.Funds{Cents: g.state.Cents}, nil
}

func (g *grain) add(ctx cluster.GrainContext, cents int64) (*pb.Funds, error) {
	next := &pb.Account{Cents: g.state.Cents + cents}
	if err := g.store.Save(ctx.Identity(), next); err != nil {
		return nil, err
	}
	g.state = next
	return &pb.Funds{Cents: next.Cents}, nil
}
