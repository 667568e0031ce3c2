package conversation

import (
	"github.com/ringmaster/ringmaster/actors"
	pb "github.com/ringmaster/ringmaster/examples/chat/chatpb"
)

// Each window of a user is a member of the user's inbox. Joining a conversation instead would store it before its first question.
var (
	Open    = actors.NewCommand[*pb.Empty, *actors.Rights](InboxKind, "Open")
	Windows = actors.NewQuery[*pb.Empty, *pb.WindowsReply](InboxKind, "Windows")
	Typing  = actors.NewBroadcast[*pb.Typing](InboxKind, "Typing")
	closed  = actors.NewInternalCommand[*actors.Departure, *pb.Empty](InboxKind, "Closed")
)

func open(*actors.Tx[*pb.Inbox], *pb.Empty) (*actors.Rights, error) {
	return &actors.Rights{Send: []string{"Typing"}, Listen: []string{"Typing"}}, nil
}

// onClose has nothing to release: an answer continues without a window.
func onClose(*actors.Tx[*pb.Inbox], *actors.Departure) (*pb.Empty, error) { return &pb.Empty{}, nil }

func windows(v actors.View[*pb.Inbox], _ *pb.Empty) (*pb.WindowsReply, error) {
	return &pb.WindowsReply{Count: uint32(actors.MemberCount(v))}, nil
}
