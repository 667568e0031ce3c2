package bad

import (
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	pb "github.com/ringmaster/ringmaster/examples/room/roompb"
)

var (
	lastCall *actors.Call[*pb.Room]
	lastNext actors.Next
)

type meter struct{ calls int }

func (m *meter) count(_ *actors.Call[*pb.Room], next actors.Next) (proto.Message, error) {
	m.calls++ // want `a change of m in a turn`
	return next()
}

func forAnyKind(c *actors.Call[proto.Message], next actors.Next) (proto.Message, error) {
	proto.Reset(c.State)       // want `a change of c.State by proto.Reset in a turn`
	c.State.(*pb.Room).Posts++ // want `a change of c.State in a turn`
	return next()
}

func timed(next actors.Next) (proto.Message, error) {
	defer time.Since(time.Time{}) // want `time.Since in a turn`
	return next()
}

func wraps(client actors.Client, done chan int) *actors.Behavior {
	seen := 0
	return actors.Define("room",
		actors.Around((&meter{}).count),
		actors.Around(forAnyKind),
		actors.Around(func(c *actors.Call[*pb.Room], next actors.Next) (proto.Message, error) {
			_ = stamp()                         // want `time.Now in a turn, by stamp -> now`
			<-done                              // want `a receive from a channel in a turn`
			seen++                              // want `a change of seen in a turn`
			Members.Call(nil, client, "a", nil) // want `actors.Query.Call in a turn`
			go func() { next() }()              // want `a go statement in a turn` `handing next to another goroutine in a turn`
			lastCall = c                        // want `keeping the turn in lastCall in a turn`
			lastNext = next                     // want `keeping the turn in lastNext in a turn`
			c.State.Posts++                     // want `a change of c.State in a turn: a function of actors.Around also wraps queries, .*#queries`
			empty(c.State)                      // want `a change of c.State through empty .*in a turn`
			return timed(next)
		}),
	)
}
