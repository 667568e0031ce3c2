package rehearsal_test

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"path/filepath"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/workflow"
	"github.com/ringmaster/ringmaster/cluster"
	"github.com/ringmaster/ringmaster/cluster/backup"
	pb "github.com/ringmaster/ringmaster/cmd/internal/rehearsal/testdata/hotelpb"
)

// The tokens of a hotel: rooms, bookings, and an audit that a booking can start as a child.
var (
	roomOpen    = actors.NewCommand[*pb.Room, *pb.None]("room", "Open")
	roomHold    = actors.NewCommand[*pb.Hold, *pb.Quote]("room", "Hold")
	roomRelease = actors.NewCommand[*pb.Hold, *pb.None]("room", "Release")
	roomRemind  = actors.NewCommand[*pb.Reminder, *pb.None]("room", "Remind")
	roomRepair  = actors.NewCommand[*pb.Repair, *pb.None]("room", "Repair")
	roomCleaned = actors.NewCommand[*pb.None, *pb.None]("room", "Cleaned")
	roomClean   = actors.NewTask[*pb.Reminder, *pb.None]("room", "Clean")
	roomStays   = actors.NewBucket[*pb.Stay]("stays")

	booking       = workflow.New[*pb.Trip, *pb.Invoice]("booking")
	bookingCharge = actors.NewTask[*pb.Payment, *pb.Receipt]("booking", "Charge")
	bookingRefund = actors.NewTask[*pb.Payment, *pb.None]("booking", "Refund")
	bookingArrive = workflow.NewSignal[*pb.Arrival]("booking", "Arrive")
	bookingLeave  = workflow.NewSignal[*pb.Arrival]("booking", "Leave")

	audit = workflow.New[*pb.Trip, *pb.Invoice]("audit")
)

type (
	roomTx          = *actors.Tx[*pb.Room]
	bookingFunction = func(*workflow.Run, *pb.Trip) (*pb.Invoice, error)
)

// hotel is a release of that program. The zero value is the one that writes the backup.
type hotel struct {
	// book replaces the function of a booking.
	book bookingFunction
	// without names a task, signal, method or kind to leave out.
	without string
	// room and booking are further options.
	room, booking []actors.Option
	extra         *actors.Behavior
}

func ignores[M proto.Message](roomTx, M) (*pb.None, error) { return nil, nil }

func (h hotel) behaviors() []*actors.Behavior {
	with := func(name string, o actors.Option, list []actors.Option) []actors.Option {
		if name == h.without {
			return list
		}
		return append(list, o)
	}
	room := append(with("Release", actors.On(roomRelease, ignores), with("Remind", actors.On(roomRemind, ignores), h.room)),
		actors.On(roomOpen, openRoom), actors.On(roomCleaned, ignores),
		actors.On(roomHold, func(tx roomTx, m *pb.Hold) (*pb.Quote, error) {
			if m.GetHolder() == "stuck" {
				return nil, errors.New("keeps the call open")
			}
			tx.State.State = pb.State_STATE_HELD
			return &pb.Quote{Price: tx.State.GetEuros()}, nil
		}),
		actors.On(roomRepair, func(roomTx, *pb.Repair) (*pb.None, error) { return nil, errors.New("keeps the send undelivered") }),
		actors.Do(roomClean, func(ctx context.Context, _ *pb.Reminder) (*pb.None, error) {
			<-ctx.Done()
			return nil, ctx.Err()
		}))
	options := with("Arrive", workflow.Accept(bookingArrive), with("Leave", workflow.Accept(bookingLeave), h.booking))
	options = with("Refund", actors.Do(bookingRefund, func(context.Context, *pb.Payment) (*pb.None, error) { return nil, nil }), options)
	options = append(options,
		actors.Do(bookingCharge, func(context.Context, *pb.Payment) (*pb.Receipt, error) { return &pb.Receipt{Code: "ok"}, nil }))
	if h.book == nil {
		h.book = firstBooking.run
	}
	all := []*actors.Behavior{actors.Define("room", room...), workflow.Define(booking, h.book, options...)}
	if h.without != "audit" {
		all = append(all, workflow.Define(audit, func(r *workflow.Run, _ *pb.Trip) (*pb.Invoice, error) {
			r.Sleep("wait", 1000*time.Hour)
			return nil, nil
		}))
	}
	if h.extra != nil {
		all = append(all, h.extra)
	}
	return all
}

// openRoom stores a room. A room with a remark gets one of each kind of pending work.
func openRoom(tx roomTx, m *pb.Room) (*pb.None, error) {
	tx.State = m
	if m.GetRemark() != "" {
		roomStays.Put(tx, "a", &pb.Stay{Nights: 2})
		roomStays.Put(tx, "b", &pb.Stay{Nights: 3})
		roomRemind.Schedule(tx, &pb.Reminder{Text: "inspect"}, actors.In(1000*time.Hour), actors.Named("inspection"))
		roomClean.Go(tx, &pb.Reminder{Text: "windows"}, roomCleaned)
		roomRepair.Send(tx, "workshop", &pb.Repair{Defect: "tap"})
	}
	return nil, nil
}

// bookingSteps is the function of a booking, with the parts that releases change.
type bookingSteps struct {
	// night is the name of a charge, with a verb for its number.
	night string
	// before runs first, and after runs after the guest's arrival.
	before, after func(*workflow.Run, *pb.Trip)
	// fixed accepts the input at which the first release panics.
	fixed bool
}

var firstBooking = bookingSteps{night: "night %d"}

func (b bookingSteps) run(r *workflow.Run, trip *pb.Trip) (*pb.Invoice, error) {
	if trip.GetMode() == "panic" && !b.fixed {
		panic("no such mode")
	}
	if b.before != nil {
		b.before(r, trip)
	}
	hold := &pb.Hold{Holder: r.ID()}
	quote, err := workflow.Call(r, "hold", roomHold, trip.GetRoom(), hold, workflow.UndoCall(roomRelease, trip.GetRoom(), hold)).Get()
	if err != nil {
		return nil, err
	}
	for day := range trip.GetDays() {
		name := fmt.Sprintf(firstBooking.night, day+1)
		if day == trip.GetDays()-1 {
			name = fmt.Sprintf(b.night, day+1)
		}
		payment := &pb.Payment{Amount: quote.GetPrice()}
		if _, err := workflow.Task(r, name, bookingCharge, payment, workflow.UndoTask(bookingRefund, payment)).Get(); err != nil {
			return nil, err
		}
	}
	switch trip.GetMode() {
	case "audited":
		return workflow.Child(r, "audit", audit, r.ID(), trip).Get()
	case "final":
		r.Commit("no refund")
	}
	bookingArrive.Receive(r, "arrival", 0)
	if b.after != nil {
		b.after(r, trip)
	}
	return &pb.Invoice{Total: quote.GetPrice()}, nil
}

// hotelBackup runs the hotel on a node, and returns its backup. It has three rooms, and these bookings:
//
//	one, two, three   have paid that many nights and wait for the guest; "two" has the signal Leave queued
//	final             is like them, but cannot be undone
//	audited           waits for a child
//	stuck             is canceled, and waits for its call
//	panic             is parked
//	done              has ended
func hotelBackup(t *testing.T) backup.Source {
	t.Helper()
	ctx := t.Context()
	must := func(_ any, err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	l, err := cluster.StartLocal(ctx, 1, cluster.Config{
		Listen: "127.0.0.1:0", PeerListen: "127.0.0.1:0", GossipListen: "127.0.0.1:0",
		Behaviors: hotel{}.behaviors(), Partitions: 4, Logger: slog.New(slog.DiscardHandler),
	})
	must(l, err)
	defer func() { _ = l.Kill() }()
	must(nil, l.Ready(ctx))
	c := l.Nodes()[0].Client()
	for key, room := range map[string]*pb.Room{
		"1": {Euros: 80, Floor: 1, State: pb.State_STATE_FREE, Features: []string{"tv", "bath"}},
		"2": {Euros: 90, State: pb.State_STATE_FREE, Guests: map[string]*pb.Guest{"a": {Name: "Ann", Age: 40}}, Cleaned: timestamppb.Now()},
		"3": {Euros: 70, Remark: "noisy"},
	} {
		must(roomOpen.Call(ctx, c, key, room))
	}
	book := func(id string, days int32, waitsAt string) {
		must(booking.Start(ctx, c, id, &pb.Trip{Room: "1", Days: days, Mode: id}))
		for info, err := range booking.Follow(ctx, c, id) {
			must(info, err)
			if info.GetParked() != nil || (len(info.GetWaiting()) > 0 && info.GetWaiting()[0].GetName() == waitsAt) {
				return
			}
		}
	}
	for id, days := range map[string]int32{"one": 1, "two": 2, "three": 3, "final": 1, "done": 1, "panic": 1} {
		book(id, days, "arrival")
	}
	must(bookingLeave.Call(ctx, c, "two", &pb.Arrival{Hour: 11}))
	must(bookingArrive.Call(ctx, c, "done", &pb.Arrival{Hour: 15}))
	book("audited", 0, "audit")
	for _, err := audit.Status(ctx, c, "audited"); err != nil; _, err = audit.Status(ctx, c, "audited") {
		must(nil, ctx.Err())
	}
	book("stuck", 0, "hold")
	must(booking.Cancel(ctx, c, "stuck", nil))
	o := cluster.NewOperator(cluster.Operator{Addrs: l.Addrs()})
	defer o.Close()
	path := filepath.Join(t.TempDir(), "hotel.tar")
	must(o.Backup(ctx, cluster.BackupConfig{Path: path}))
	r, err := backup.Open(path)
	must(r, err)
	t.Cleanup(r.Close)
	return r
}
