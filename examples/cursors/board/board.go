// Package board has the behavior of a shared board: its members see each other's cursors, and pin notes.
package board

import (
	"time"
	"unicode/utf8"

	"github.com/ringmaster/ringmaster/actors"
	pb "github.com/ringmaster/ringmaster/examples/cursors/boardpb"
)

// Kind is the kind of boards.
const Kind = "board"

// The contract.
var (
	Join   = actors.NewCommand[*pb.Empty, *actors.Rights](Kind, "Join")
	Leave  = actors.NewCommand[*actors.Departure, *pb.Empty](Kind, "Leave")
	Cursor = actors.NewBroadcast[*pb.Point](Kind, "Cursor")
	Who    = actors.NewQuery[*pb.Empty, *pb.WhoReply](Kind, "Who")
	Pin    = actors.NewCommand[*pb.PinRequest, *pb.Empty](Kind, "Pin")
	Notes  = actors.NewQuery[*pb.Empty, *pb.Board](Kind, "Notes")
)

const (
	membersMax = 50
	notesMax   = 50
	textMax    = 80
)

// Behavior returns the behavior of boards.
func Behavior() *actors.Behavior {
	return actors.Define(Kind,
		actors.Presence(Join, Leave, 10*time.Second),
		actors.On(Join, join), actors.On(Leave, leave), actors.Read(Who, who),
		Cursor, // has no handler, and is never stored
		actors.On(Pin, pin), actors.Read(Notes, notes),
		actors.PublicEvent[*pb.Noted](), actors.PublicEvent[*pb.Left](),
	)
}

func join(tx *actors.Tx[*pb.Board], _ *pb.Empty) (*actors.Rights, error) {
	if actors.MemberCount(tx) > membersMax {
		return nil, actors.Reject("full", "This board is full.")
	}
	return &actors.Rights{Send: []string{"Cursor"}, Listen: []string{"Cursor"}}, nil
}

func leave(tx *actors.Tx[*pb.Board], d *actors.Departure) (*pb.Empty, error) {
	tx.Emit(&pb.Left{User: tx.Caller().Name, TimedOut: d.GetReason() == actors.TimedOut})
	return &pb.Empty{}, nil
}

func who(v actors.View[*pb.Board], _ *pb.Empty) (*pb.WhoReply, error) {
	users := map[string]string{}
	for m := range actors.Members(v) {
		users[m.ID] = m.Caller.Name
	}
	return &pb.WhoReply{Users: users}, nil
}

func pin(tx *actors.Tx[*pb.Board], m *pb.PinRequest) (*pb.Empty, error) {
	if m.GetText() == "" || utf8.RuneCountInString(m.GetText()) > textMax || !onBoard(m.GetAt()) {
		return nil, actors.Reject("bad_note", "A note has 1 to %d characters, and a position on the board.", textMax)
	}
	if len(tx.State.Notes) == notesMax {
		tx.State.Notes = tx.State.Notes[1:]
	}
	user := tx.Caller().Name
	tx.State.Notes = append(tx.State.Notes, &pb.Note{Author: user, Text: m.GetText(), At: m.GetAt()})
	tx.Emit(&pb.Noted{User: user, Text: m.GetText()})
	return &pb.Empty{}, nil
}

func onBoard(p *pb.Point) bool { return p != nil && p.X >= 0 && p.X <= 1 && p.Y >= 0 && p.Y <= 1 }

func notes(v actors.View[*pb.Board], _ *pb.Empty) (*pb.Board, error) { return v.State, nil }
