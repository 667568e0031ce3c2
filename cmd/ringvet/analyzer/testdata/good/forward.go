package good

import (
	"fmt"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	pb "github.com/ringmaster/ringmaster/examples/room/roompb"
)

func passOn(tx actors.Turn, m *pb.PostRequest) (*pb.PostReply, error) {
	if m.GetAuthor() == "" {
		return nil, actors.Reject("anonymous", "a post needs an author")
	}
	return Say.Forward(tx, m.GetAuthor(), m)
}

// The caller of a helper may examine its error.
func passesOn(tx *actors.Tx[*pb.Room], m *pb.PostRequest) (*pb.PostReply, error) {
	reply, err := passOn(tx, m)
	if err != nil {
		return nil, fmt.Errorf("pass the post on: %w", err)
	}
	return reply, nil
}

// A literal's results are not those of the function around it.
func prepares(tx actors.Turn, m *pb.PostRequest) func() (*pb.PostReply, error) {
	return func() (*pb.PostReply, error) { return Say.Forward(tx, "lobby", m) }
}

func preparesOnly(tx *actors.Tx[*pb.Room], m *pb.PostRequest) { prepares(tx, m) }

var _ = actors.Around(func(c *actors.Call[*pb.Room], next actors.Next) (proto.Message, error) {
	before := proto.CloneOf(c.State)
	before.Members = nil
	reply, err := next()
	c.Logger().Info("handled", "at", c.Now(), "posts", c.State.GetPosts()-before.GetPosts())
	return reply, err
})
