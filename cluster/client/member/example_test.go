package member_test

import (
	"context"
	"fmt"
	"time"

	"google.golang.org/protobuf/types/known/emptypb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster"
	"github.com/ringmaster/ringmaster/cluster/client/member"
)

type empty = *emptypb.Empty

var (
	Acquire = actors.NewCommand[empty, *actors.Rights]("lock", "Acquire")
	Release = actors.NewCommand[*actors.Departure, empty]("lock", "Release")
)

// lock admits one member at a time.
func lock() *actors.Behavior {
	return actors.Define("lock",
		actors.Presence(Acquire, Release, 30*time.Second),
		actors.On(Acquire, func(tx *actors.Tx[empty], _ empty) (*actors.Rights, error) {
			if actors.MemberCount(tx) > 1 {
				return nil, actors.Reject("held", "another client holds the lock")
			}
			return &actors.Rights{}, nil
		}),
		actors.On(Release, func(*actors.Tx[empty], *actors.Departure) (empty, error) { return &emptypb.Empty{}, nil }),
	)
}

func withLock(ctx context.Context, nodes []string, work func(context.Context) error) error {
	m, err := member.Join(ctx, member.Config{Nodes: nodes}, Acquire, "report", nil)
	if err != nil {
		return err
	}
	defer m.Leave(ctx)
	return m.WhileConnected(ctx, work) // the context of work ends if the connection breaks
}

func ExampleJoin() {
	ctx := context.Background()
	nodes, err := cluster.StartLocal(ctx, 1, cluster.Config{Listen: "127.0.0.1:0", Behaviors: []*actors.Behavior{lock()}})
	if err != nil {
		panic(err)
	}
	defer nodes.Kill()

	err = withLock(ctx, nodes.Addrs(), func(context.Context) error {
		fmt.Println("the first client holds the lock")
		return withLock(ctx, nodes.Addrs(), func(context.Context) error { return nil })
	})
	fmt.Println(err)
	// Output:
	// the first client holds the lock
	// rejected (held): another client holds the lock
}
