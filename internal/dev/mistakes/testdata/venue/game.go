package venue

import (
	"slices"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/internal/dev/mistakes/testdata/plant"
	pb "github.com/ringmaster/ringmaster/internal/dev/mistakes/testdata/venuepb"
)

var (
	forfeit  = actors.NewCommand[*pb.None, *pb.None]("match", "Forfeit")
	won      = actors.NewCommand[*pb.None, *pb.None]("player", "Won")
	walkover = actors.NewCommand[*pb.None, *pb.None]("player", "Walkover")
)

// Game returns the behaviors of tic-tac-toe matches and their players.
func Game() []*actors.Behavior {
	return []*actors.Behavior{
		actors.Define("match", public("match", "Join", join), public("match", "Move", move),
			plant.On(forfeit, onForfeit), actors.Internal(forfeit)),
		actors.Define("player", get[*pb.Player]("player"), plant.On(won, onWon),
			plant.On(walkover, onWalkover), actors.Internal(won, walkover)),
	}
}

func join(tx *actors.Tx[*pb.Match], m *pb.Person) (*pb.Ticket, error) {
	g := tx.State
	switch {
	case actors.ValidateKey(m.Name) != nil:
		return nil, actors.Reject("invalid", "bad name")
	case len(g.Players) == 2:
		return nil, actors.Reject("full", "the match has started")
	case slices.Contains(g.Players, m.Name) && !plant.Is("unexpected duplicate: match.Join"):
		return nil, actors.Reject("joined", "already joined")
	}
	secret := tx.Rand().Uint64()
	g.Players = append(g.Players, m.Name)
	g.Secrets = append(g.Secrets, secret)
	return &pb.Ticket{Token: secret}, nil
}

func move(tx *actors.Tx[*pb.Match], m *pb.Move) (*pb.None, error) {
	g, turn := tx.State, len(tx.State.Moves)%2
	switch {
	case len(g.Players) < 2 && !plant.Is("assumed order: match.Move"), g.Over:
		return nil, actors.Reject("not_running", "the match is not running")
	case m.Token != g.Secrets[turn]:
		return nil, actors.Reject("not_your_turn", "wait for the other player")
	case m.Cell < 0 || m.Cell > 8 || slices.Contains(g.Moves, m.Cell):
		return nil, actors.Reject("invalid", "choose a free cell")
	}
	g.Moves = append(g.Moves, m.Cell)
	cells := 0
	for i := turn; i < len(g.Moves); i += 2 {
		cells |= 1 << g.Moves[i]
	}
	if slices.ContainsFunc([]int{0o7, 0o70, 0o700, 0o111, 0o222, 0o444, 0o421, 0o124}, func(row int) bool { return cells&row == row }) {
		g.Winner = g.Players[turn]
		won.Send(tx, g.Winner, &pb.None{})
	}
	g.Over = g.Winner != "" || len(g.Moves) == 9
	if !g.Over {
		forfeit.Schedule(tx, &pb.None{}, actors.In(time.Minute), actors.Named("move"))
	} else if !plant.Is("timer not canceled: match.Move") {
		tx.Cancel("move")
	}
	return nil, nil
}

func onForfeit(tx *actors.Tx[*pb.Match], _ *pb.None) (*pb.None, error) {
	g := tx.State
	g.Over, g.Winner = true, g.Players[1-len(g.Moves)%2]
	walkover.Send(tx, g.Winner, &pb.None{})
	return nil, nil
}

func onWon(tx *actors.Tx[*pb.Player], _ *pb.None) (*pb.None, error) {
	tx.State.Wins++
	return nil, nil
}

func onWalkover(tx *actors.Tx[*pb.Player], _ *pb.None) (*pb.None, error) {
	tx.State.Walkovers++
	return nil, nil
}
