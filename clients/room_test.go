package clients_test

import (
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"time"

	"google.golang.org/protobuf/types/known/emptypb"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/ticket"
)

type roomText = *wrapperspb.StringValue

var (
	roomEnter   = actors.NewCommand[leaf, *actors.Rights]("room", "Enter")
	roomExit    = actors.NewCommand[*actors.Departure, *emptypb.Empty]("room", "Exit")
	roomSay     = actors.NewCommand[leaf, *emptypb.Empty]("room", "Say")
	roomDismiss = actors.NewCommand[roomText, *emptypb.Empty]("room", "Dismiss")
	roomLog     = actors.NewQuery[*emptypb.Empty, roomText]("room", "Log")
	roomMembers = actors.NewQuery[*emptypb.Empty, number]("room", "Members")
	roomCursor  = actors.NewBroadcast[leaf]("room", "Cursor")
	roomNotice  = actors.NewBroadcast[roomText]("room", "Notice")
)

// roomBehavior logs joins and departures, as in "+ann -ann:CLOSED ". Say emits its request, and broadcasts the text as a Notice.
func roomBehavior() *actors.Behavior {
	return actors.Define("room", actors.Presence(roomEnter, roomExit, 10*time.Second), roomCursor, roomNotice, actors.PublicEvent[leaf](),
		actors.On(roomEnter, func(tx *actors.Tx[roomText], request leaf) (*actors.Rights, error) {
			if request.GetText() == "rude" {
				return nil, actors.Reject("rude", "stay out")
			}
			tx.State.Value += "+" + tx.Caller().Name + " "
			return &actors.Rights{Send: []string{"Cursor"}, Listen: []string{"Cursor", "Notice"}}, nil
		}),
		actors.On(roomExit, func(tx *actors.Tx[roomText], d *actors.Departure) (*emptypb.Empty, error) {
			tx.State.Value += "-" + tx.Caller().Name + ":" + strings.TrimPrefix(d.GetReason().String(), "REASON_") + " "
			return nil, nil
		}),
		actors.On(roomSay, func(tx *actors.Tx[roomText], said leaf) (*emptypb.Empty, error) {
			tx.Emit(said)
			roomNotice.Send(tx, wrapperspb.String(said.GetText()))
			return nil, nil
		}),
		actors.On(roomDismiss, func(tx *actors.Tx[roomText], member roomText) (*emptypb.Empty, error) {
			tx.Dismiss(member.GetValue())
			return nil, nil
		}),
		actors.Read(roomLog, func(v actors.View[roomText], _ *emptypb.Empty) (roomText, error) { return v.State, nil }),
		actors.Read(roomMembers, func(v actors.View[roomText], _ *emptypb.Empty) (number, error) {
			return wrapperspb.Int64(int64(actors.MemberCount(v))), nil
		}),
	)
}

// serveRoomTicket lets a user into the rooms below open/.
func serveRoomTicket(w http.ResponseWriter, r *http.Request) {
	seconds, _ := strconv.Atoi(r.PathValue("seconds"))
	event := string(leaf(nil).ProtoReflect().Descriptor().FullName())
	text, err := ticket.Issue(adminToken, ticket.Ticket{
		Kinds: []string{"room"}, KeyPrefixes: []string{"open/"}, Methods: []string{"Enter", "Say", "Log", "Members", event},
		Subject: r.PathValue("user"), Lifetime: time.Duration(seconds) * time.Second,
	})
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	fmt.Fprint(w, text)
}
