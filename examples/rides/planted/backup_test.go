package planted

import (
	"context"
	"fmt"
	"path/filepath"
	"testing"

	"github.com/ringmaster/ringmaster/cluster"
	"github.com/ringmaster/ringmaster/examples/rides/hailing"
	pb "github.com/ringmaster/ringmaster/examples/rides/ridespb"
)

// productionBackup returns a backup of the unchanged service, with trips in every stage.
func productionBackup(t *testing.T, program string) string {
	ctx := t.Context()
	empty := &pb.Empty{}
	node := must(cluster.Start(ctx, cluster.Config{
		Behaviors: hailing.Behaviors(hailing.AcceptAll), Listen: "127.0.0.1:0", PeerListen: "127.0.0.1:0", GossipListen: "127.0.0.1:0",
	}))
	defer func() { _ = node.Stop(context.WithoutCancel(ctx)) }()
	<-node.Ready()
	c := node.Client()
	for i := range 40 {
		id := fmt.Sprint("r", i)
		driver := fmt.Sprint("d", i)
		city := fmt.Sprint("c", i)
		must(hailing.Work.Call(ctx, c, driver, &pb.Shift{City: city}))
		must(hailing.Online.WaitUntil(ctx, c, city, empty, func(c *pb.City) bool { return len(c.Drivers) > 0 }))
		must(hailing.Ride.Start(ctx, c, id, &pb.Booking{Rider: fmt.Sprint("u", i), City: city, Meters: int64(500 + 300*i)}))
		must(hailing.Track.WaitUntil(ctx, c, id, empty, func(t *pb.Trip) bool { return t.Driver != "" }))
		switch i % 4 {
		case 1:
			must(hailing.Cancel.Call(ctx, c, id, empty))
			must(hailing.Work.Call(ctx, c, driver, &pb.Shift{}))
		case 2:
			must(hailing.Pickup.Call(ctx, c, id, empty))
		case 3:
			must(hailing.Pickup.Call(ctx, c, id, empty))
			must(hailing.Dropoff.Call(ctx, c, id, empty))
			must(hailing.Ride.Wait(ctx, c, id))
		}
	}
	backup := filepath.Join(t.TempDir(), "production.tar")
	if out, code := run(t, ".", program, "backup", "create", backup, "--addr", node.Addr()); code != 0 {
		t.Fatal(out)
	}
	return backup
}
