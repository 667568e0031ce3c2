// Package room implements chat rooms. The history is in a bucket, and every post is an event
// that clients can watch.
package room

import (
	"slices"

	"github.com/ringmaster/ringmaster/actors"
	pb "github.com/ringmaster/ringmaster/examples/room/roompb"
)

// The contract.
var (
	Join    = actors.NewCommand[*pb.JoinRequest, *pb.MembersReply]("room", "Join")
	Leave   = actors.NewCommand[*pb.LeaveRequest, *pb.MembersReply]("room", "Leave")
	Say     = actors.NewCommand[*pb.PostRequest, *pb.PostReply]("room", "Post")
	History = actors.NewQuery[*pb.HistoryRequest, *pb.HistoryReply]("room", "History")
	Members = actors.NewQuery[*pb.MembersRequest, *pb.MembersReply]("room", "Members")
	posts   = actors.NewBucket[*pb.Post]("posts")
)

const (
	// membersMax limits the members of a room. Their names are all in its state, and 1000 names
	// are a few dozen KiB.
	membersMax = 1000
	// nameMax and textMax are the longest name and text, in bytes.
	nameMax, textMax = 64, 4096
	// postsMax is how many posts a room keeps. Each post beyond that replaces the oldest one.
	postsMax = 10_000
	// pageMax limits one page of History, which has to fit into a reply.
	pageMax, pageDefault = 200, 50
)

// Behavior is the behavior of rooms.
func Behavior() *actors.Behavior {
	return actors.Define("room", actors.On(Join, join), actors.On(Leave, leave), actors.On(Say, say),
		actors.Read(History, history), actors.Read(Members, members))
}

func join(tx *actors.Tx[*pb.Room], m *pb.JoinRequest) (*pb.MembersReply, error) {
	at, member := slices.BinarySearch(tx.State.GetMembers(), m.GetMember())
	switch {
	case m.GetMember() == "" || len(m.GetMember()) > nameMax:
		return nil, actors.Reject("bad_name", "a name has 1 to %d bytes, not %d", nameMax, len(m.GetMember()))
	case member:
	case len(tx.State.GetMembers()) >= membersMax:
		return nil, actors.Reject("full", "%s has %d members, the limit", tx.Actor(), membersMax)
	default:
		tx.State.Members = slices.Insert(tx.State.GetMembers(), at, m.GetMember())
	}
	return present(tx.State), nil
}

func leave(tx *actors.Tx[*pb.Room], m *pb.LeaveRequest) (*pb.MembersReply, error) {
	if at, member := slices.BinarySearch(tx.State.GetMembers(), m.GetMember()); member {
		tx.State.Members = slices.Delete(tx.State.GetMembers(), at, at+1)
	}
	return present(tx.State), nil
}

func say(tx *actors.Tx[*pb.Room], m *pb.PostRequest) (*pb.PostReply, error) {
	if _, member := slices.BinarySearch(tx.State.GetMembers(), m.GetAuthor()); !member {
		return nil, actors.Reject("not_member", "%q did not join %s", m.GetAuthor(), tx.Actor())
	}
	if m.GetText() == "" || len(m.GetText()) > textMax {
		return nil, actors.Reject("bad_text", "a post has 1 to %d bytes, not %d", textMax, len(m.GetText()))
	}
	tx.State.Posts++
	post := &pb.Post{Number: tx.State.GetPosts(), Author: m.GetAuthor(), Text: m.GetText(), Time: tx.Now().UnixNano()}
	posts.Put(tx, actors.OrderedKey(post.GetNumber()), post)
	if post.GetNumber() > postsMax {
		posts.Delete(tx, actors.OrderedKey(post.GetNumber()-postsMax))
	}
	tx.Emit(post)
	return &pb.PostReply{Number: post.GetNumber()}, nil
}

func history(v actors.View[*pb.Room], m *pb.HistoryRequest) (*pb.HistoryReply, error) {
	limit := int(m.GetLimit())
	if limit == 0 {
		limit = pageDefault
	}
	limit = min(limit, pageMax)
	reply := &pb.HistoryReply{}
	for _, post := range posts.Range(v, actors.OrderedKey(m.GetAfter()+1), "") {
		reply.More = len(reply.Posts) == limit
		if reply.More {
			break
		}
		reply.Posts = append(reply.Posts, post)
	}
	return reply, nil
}

func members(v actors.View[*pb.Room], _ *pb.MembersRequest) (*pb.MembersReply, error) {
	return present(v.State), nil
}

func present(r *pb.Room) *pb.MembersReply {
	return &pb.MembersReply{Members: r.GetMembers(), Posts: r.GetPosts()}
}
