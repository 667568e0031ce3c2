package rehearsal

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/replica/rows"
	"github.com/ringmaster/ringmaster/cluster/backup"
	"github.com/ringmaster/ringmaster/examples/checkout"
	"github.com/ringmaster/ringmaster/examples/checkout/checkoutpb"
	"github.com/ringmaster/ringmaster/examples/lock"
	"github.com/ringmaster/ringmaster/examples/lock/lockpb"
	"github.com/ringmaster/ringmaster/examples/room"
	"github.com/ringmaster/ringmaster/examples/room/roompb"
	"github.com/ringmaster/ringmaster/examples/shop"
	"github.com/ringmaster/ringmaster/examples/shop/shoppb"
	"github.com/ringmaster/ringmaster/internal/backups"
	"github.com/ringmaster/ringmaster/messages"
)

// BenchmarkScan reads an encrypted archive with one partition, and upgrades most of its actors.
//
// ACTORS sets their number, and PARTITIONS that of the partitions. With KEEP, the archive and its key
// stay in that directory, for the next run or for the program ringmaster, which has all these kinds:
//
//	ACTORS=1000000 KEEP=/tmp/million go test ./cmd/internal/rehearsal -run '^$' -bench Scan -benchtime 1x
//	time ringmaster rehearse /tmp/million/backup.tar --identity-file /tmp/million/key --seeds 0
func BenchmarkScan(b *testing.B) {
	dir := cmp.Or(os.Getenv("KEEP"), b.TempDir())
	location := filepath.Join(dir, "backup.tar")
	keyFile := filepath.Join(dir, "key")
	program := []*actors.Behavior{
		shop.Cart(), room.Behavior(), lock.Behavior(), checkout.Behavior(checkout.UpTo(500_00)), checkout.Inventory(),
	}
	if _, err := os.Stat(location); err != nil {
		f := newFixture(b, uint32(envNumber(b, "PARTITIONS", 1)), program...)
		// The programs that scan the archive lack some of these methods and this package's topics, which would fail the rehearsal.
		f.manifest.Programs = nil
		fillShop(f, envNumber(b, "ACTORS", 10_000), program)
		identity, recipient, err := backups.NewKey()
		f.check(err)
		f.check(os.MkdirAll(dir, 0o700))
		f.check(os.WriteFile(keyFile, []byte(identity), 0o600))
		f.write(location, recipient)
	}
	key, err := os.ReadFile(keyFile)
	if err != nil {
		b.Fatal(err)
	}
	source, err := backup.OpenFrom(b.Context(), location, string(key))
	if err != nil {
		b.Fatal(err)
	}
	defer source.Close()
	program[0] = actors.Define("cart", actors.Version(2),
		actors.Upgrade(2, func(c *shoppb.Cart) error { c.Orders++; return nil }),
		actors.Read(actors.NewQuery[*shoppb.GetCartRequest, *shoppb.Cart]("cart", "GetCart"),
			func(v actors.View[*shoppb.Cart], _ *shoppb.GetCartRequest) (*shoppb.Cart, error) { return v.State, nil }))
	checked := 0
	for b.Loop() {
		r, err := Run(b.Context(), Config{Backup: source, Behaviors: program})
		if err != nil || r.Breaks > 0 || r.Checked.Upgraded == 0 {
			b.Fatalf("%+v, %v", r, err)
		}
		checked += r.Checked.Actors
	}
	b.ReportMetric(float64(checked)/b.Elapsed().Seconds(), "actors/s")
}

func envNumber(b *testing.B, name string, otherwise int) int {
	b.Helper()
	n, err := strconv.Atoi(cmp.Or(os.Getenv(name), strconv.Itoa(otherwise)))
	if err != nil {
		b.Fatalf("%s: %v", name, err)
	}
	return n
}

// fillShop adds actors. Of twenty, 15 are carts with a map of 1 KiB, two are rooms with 1 KiB of members
// and ten posts, one is a lock with a timer, and two are open workflows, which wait for a task or a send.
func fillShop(f *fixture, count int, program []*actors.Behavior) {
	cart, chat := &shoppb.Cart{Items: map[string]int32{}, Orders: 3}, &roompb.Room{Posts: 10}
	for i := range 32 {
		cart.Items[fmt.Sprintf("catalog/garden/item-%06d", i*7919)] = int32(i + 1)
		chat.Members = append(chat.Members, fmt.Sprintf("member-%06d@mail.example.com", i))
	}
	cartRow := f.encode(&messages.ActorRow{State: f.encode(cart), BehaviorVersion: 1, Version: 1})
	roomRow := f.encode(&messages.ActorRow{State: f.encode(chat), BehaviorVersion: 1, Version: 1})
	post := f.encode(&roompb.Post{Number: 1, Author: chat.GetMembers()[0], Text: strings.Repeat("text ", 30)})
	for i := range count {
		key := fmt.Sprintf("%08x-%d", uint32(i)*2654435761, i)
		switch i % 20 {
		case 0, 1:
			id := actors.ActorID{Kind: "room", Key: key}
			f.put(id, rows.ActorKey(0, id), roomRow)
			for n := range byte(10) {
				f.put(id, rows.BucketKey(0, id, "posts", []byte{0, 0, 0, 0, 0, 0, 0, n + 1}), post)
			}
		case 2:
			f.actor(program[2], key).call("Acquire", &lockpb.AcquireRequest{Owner: "worker-" + key, TtlMs: 30_000})
		case 3, 4:
			run := f.actor(program[3], key).call("Start", &checkoutpb.Order{Item: fmt.Sprint("item-", i%997), Quantity: 1, Cents: 1999})
			if i%200 == 3 {
				run.keepSends()
			} else {
				run.turn(run.sends[0].GetReplyTo(), &checkoutpb.Stock{Reserved: 1},
					actors.Input{CorrelationID: run.sends[0].GetCorrelationId()})
			}
		default:
			id := actors.ActorID{Kind: "cart", Key: key}
			f.put(id, rows.ActorKey(0, id), cartRow)
		}
	}
}
