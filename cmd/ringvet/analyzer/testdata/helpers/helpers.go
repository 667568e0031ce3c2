// Package helpers is what behaviors of another package call.
package helpers

import (
	"fmt"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	pb "github.com/ringmaster/ringmaster/examples/room/roompb"
)

var Post = actors.NewCommand[*pb.PostRequest, *pb.PostReply]("room", "Post")

var calls int

// Stamp reads the clock, two calls away.
func Stamp() string { return format() }

func format() string { return fmt.Sprint(time.Now()) }

// Count changes a variable of this package.
func Count() { calls++ }

// Clear changes what it is given.
func Clear(r *pb.Room) { r.Members = nil }

// Tell asks for an effect.
func Tell(tx actors.Turn, who string) { Post.Send(tx, who, &pb.PostRequest{}) }

// Pure does nothing that a turn must not do.
func Pure(n uint64) string { return fmt.Sprint(n) }

// In a turn of another package, what is wrong is said there.
func Own(tx *actors.Tx[*pb.Room]) { tx.State.Posts = uint64(time.Now().Unix()) } // want `time.Now in a turn: .*#clock`

// Relay answers with another room's reply.
func Relay(tx actors.Turn, who string) (*pb.PostReply, error) {
	return Post.Forward(tx, who, &pb.PostRequest{})
}
