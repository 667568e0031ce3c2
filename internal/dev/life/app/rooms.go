package app

import (
	"fmt"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	pb "github.com/ringmaster/ringmaster/internal/dev/life/app/lifepb"
)

// The kinds with members. The grace period of halls outlasts every action.
const (
	Rooms = "room"
	Halls = "hall"
)

// A Join is the first command of a kind's presence.
type Join = actors.Command[*pb.Job, *actors.Rights]

// The methods of halls.
var (
	// MoveIn is the join.
	MoveIn = actors.NewCommand[*pb.Job, *actors.Rights](Halls, "MoveIn")
	// Tenants is like Attendance.
	Tenants = actors.NewQuery[*pb.Job, *pb.Job](Halls, "Tenants")

	moveOut = actors.NewCommand[*actors.Departure, *pb.Job](Halls, "MoveOut")
)

// The methods and the broadcast of rooms.
var (
	// Arrive is the join.
	Arrive = actors.NewCommand[*pb.Job, *actors.Rights](Rooms, "Arrive")
	// Wave goes from any member to all.
	Wave = actors.NewBroadcast[*pb.Job](Rooms, "Wave")
	// Greet makes the room itself wave.
	Greet = actors.NewCommand[*pb.Job, *pb.Job](Rooms, "Greet")
	// Attendance returns the sorted IDs of the members in Accounts. Text is empty while joins and departures alternate.
	Attendance = actors.NewQuery[*pb.Job, *pb.Job](Rooms, "Attendance")

	depart = actors.NewCommand[*actors.Departure, *pb.Job](Rooms, "Depart")

	// arrived has the members according to the handlers.
	arrived = actors.NewBucket[*pb.Job]("arrived")
)

// grace ends while the test checks its other laws.
const grace = 2 * time.Second

type roomTx = actors.Tx[*pb.Note]

func room() *actors.Behavior {
	return actors.Define(Rooms,
		actors.Presence(Arrive, depart, grace),
		Wave,
		actors.On(Arrive, onArrive),
		actors.On(depart, onDepart),
		actors.On(Greet, greet),
		actors.Read(Attendance, attendance),
	)
}

func hall() *actors.Behavior {
	return actors.Define(Halls,
		actors.Presence(MoveIn, moveOut, time.Hour),
		actors.NewBroadcast[*pb.Job](Halls, Wave.Name()),
		actors.On(MoveIn, onArrive),
		actors.On(moveOut, onDepart),
		actors.Read(Tenants, attendance),
	)
}

func onArrive(tx *roomTx, m *pb.Job) (*actors.Rights, error) {
	if arrived.Has(tx, tx.Member()) {
		tx.State.Text = tx.Member() + " has joined twice"
	}
	arrived.Put(tx, tx.Member(), m)
	return &actors.Rights{Send: []string{Wave.Name()}, Listen: []string{Wave.Name()}}, nil
}

func onDepart(tx *roomTx, _ *actors.Departure) (*pb.Job, error) {
	if !arrived.Has(tx, tx.Member()) {
		tx.State.Text = tx.Member() + " has left without a join"
	}
	arrived.Delete(tx, tx.Member())
	return &pb.Job{}, nil
}

func greet(tx *roomTx, m *pb.Job) (*pb.Job, error) {
	Wave.Send(tx, m)
	return m, nil
}

func attendance(v actors.View[*pb.Note], _ *pb.Job) (*pb.Job, error) {
	reply := &pb.Job{Text: v.State.Text}
	for id := range arrived.All(v) {
		reply.Accounts = append(reply.Accounts, id)
	}
	if members := actors.MemberCount(v); members != len(reply.Accounts) {
		reply.Text = fmt.Sprintf("there are %d members, but %d joins without a departure", members, len(reply.Accounts))
	}
	return reply, nil
}
