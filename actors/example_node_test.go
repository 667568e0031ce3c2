package actors_test

import (
	"context"
	"fmt"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster"
	pb "github.com/ringmaster/ringmaster/examples/counter/counterpb"
)

// A node serves the counter of the overview, and the same process calls it.
func Example() {
	run := func(ctx context.Context) error {
		node, err := cluster.Start(ctx, cluster.Config{
			Behaviors: []*actors.Behavior{counter()},
			Listen:    "127.0.0.1:0", PeerListen: "127.0.0.1:0", GossipListen: "127.0.0.1:0",
		})
		if err != nil {
			return err
		}
		defer node.Stop(ctx)
		<-node.Ready()

		count, err := add.Call(ctx, node.Client(), "page-42", &pb.AddRequest{Delta: 3})
		if err != nil {
			return err
		}
		fmt.Println(count.GetValue())

		_, err = add.Call(ctx, node.Client(), "page-42", &pb.AddRequest{Delta: -1})
		return err
	}
	fmt.Println(run(context.Background()))
	// Output:
	// 3
	// rejected (negative): counter/page-42 only counts up
}
