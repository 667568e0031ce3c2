package board

import (
	"fmt"
	"maps"
	"slices"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/scenario"
	pb "github.com/ringmaster/ringmaster/examples/cursors/boardpb"
)

// Visits is a scenario in which users open a board, pin notes, lose their connections and close their tabs.
var Visits = scenario.Scenario{Name: "visits", New: func(env scenario.Env) scenario.Run {
	v := &visits{board: actors.ActorID{Kind: Kind, Key: env.Prefix + "plan"}, tabs: map[int]scenario.Member{}}
	return scenario.Run{
		Workloads:  []scenario.Workload{{Name: "users", Clients: 5, Step: v.step}},
		Invariants: []scenario.Invariant{{Name: "the members are the open tabs", Check: v.check}},
	}
}}

type visits struct {
	board actors.ActorID
	// tabs has the newest tab of each user.
	tabs map[int]scenario.Member
}

func (v *visits) step(c scenario.Client) error {
	user := actors.Caller{Name: fmt.Sprint("user", c.Index()), EndUser: true}
	tab := v.tabs[c.Index()]
	if tab == nil || !tab.Present() {
		return v.open(c, user)
	}
	switch c.Rand().IntN(10) {
	case 0:
		tab.Leave()
	case 1:
		tab.Drop()
	case 2, 3:
		tab.Reconnect()
	case 4:
		_, err := Notes.Call(c.Context(), c, v.board.Key, &pb.Empty{})
		return err
	default:
		_, err := Pin.Call(c.Context(), c.As(user), v.board.Key, &pb.PinRequest{Text: "hello", At: &pb.Point{X: c.Rand().Float32()}})
		return err
	}
	return nil
}

func (v *visits) open(c scenario.Client, user actors.Caller) error {
	tab, err := scenario.Join(c, v.board, user, &pb.Empty{})
	if actors.RejectionOf(err) != nil {
		return nil // dropped tabs can fill the board until their grace period ends
	}
	if err == nil {
		v.tabs[c.Index()] = tab
	}
	return err
}

func (v *visits) check(c scenario.Client) error {
	reply, err := Who.Call(c.Context(), c, v.board.Key, &pb.Empty{})
	if err != nil {
		return err
	}
	var open []string
	for _, tab := range v.tabs {
		if tab.Present() {
			open = append(open, tab.ID())
		}
	}
	slices.Sort(open)
	if members := slices.Sorted(maps.Keys(reply.GetUsers())); !slices.Equal(members, open) {
		return scenario.Involving(fmt.Errorf("the members are %q, but the open tabs are %q", members, open), v.board)
	}
	return nil
}
