package conversation

import (
	"fmt"
	"strings"

	"github.com/ringmaster/ringmaster/actors"
	pb "github.com/ringmaster/ringmaster/examples/chat/chatpb"
)

// InboxKind is the kind of the actors that list conversations. Their keys are the names of users.
const InboxKind = "inbox"

// List returns a user's newest conversations.
var List = actors.NewQuery[*pb.Empty, *pb.ListReply](InboxKind, "List")

var (
	addEntry = actors.NewInternalCommand[*pb.Entry, *pb.Empty](InboxKind, "Add")
	entries  = actors.NewBucket[*pb.Entry]("entries")
)

// listMax is how many conversations List returns.
const listMax = 100

// add needs no check for duplicates: a conversation sends once, and a send takes effect once.
func add(tx *actors.Tx[*pb.Inbox], m *pb.Entry) (*pb.Empty, error) {
	tx.State.Entries++
	entries.Put(tx, actors.OrderedKey(tx.State.Entries), m)
	return &pb.Empty{}, nil
}

func list(v actors.View[*pb.Inbox], _ *pb.Empty) (*pb.ListReply, error) {
	reply := &pb.ListReply{}
	for _, e := range entries.Backward(v, "", "") {
		reply.Entries = append(reply.Entries, e)
		if len(reply.Entries) == listMax {
			break
		}
	}
	return reply, nil
}

// title returns the first 60 characters of a question, on one line.
func title(question string) string {
	return fmt.Sprintf("%.60s", strings.Join(strings.Fields(question), " "))
}
