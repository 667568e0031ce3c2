package hailing

import (
	"fmt"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/scenario"
	pb "github.com/ringmaster/ringmaster/examples/rides/ridespb"
)

// RushHour has more riders than drivers, drivers who come and go, and agents who refund fares.
var RushHour = scenario.Scenario{Name: "rush-hour", New: func(env scenario.Env) scenario.Run {
	t := &town{prefix: env.Prefix, bank: newBank(env)}
	return scenario.Run{
		Fakes: scenario.TasksOf(Behaviors(t.bank.call)...),
		Setup: t.hire,
		Workloads: []scenario.Workload{
			{Name: "riders", Clients: 4, Step: t.ride},
			{Name: "drivers", Step: t.changeShift},
			{Name: "agents", Clients: 2, Step: t.refund},
		},
		Invariants: []scenario.Invariant{
			{Name: "no refund exceeds the charge", Check: t.eachOrder(t.refundsCovered), Always: true},
			{Name: "a driver has one trip at a time", Check: t.driversExclusive, Always: true},
			{Name: "trips end as the apps were told", Check: t.eachOrder(t.tripEnded)},
			{Name: "riders pay for completed trips only", Check: t.eachOrder(t.farePaid)},
			{Name: "payments match the bank", Check: t.eachOrder(t.booksMatch)},
			{Name: "drivers get their share", Check: t.driversPaid},
			{Name: "riders and drivers end up free", Check: t.allFree},
		},
	}
}}

const (
	drivers = 6
	riders  = 12
)

// town is the state of one run.
type town struct {
	prefix string
	bank   *bank
	orders []*order
}

// order is a ride that a client has asked for.
type order struct {
	id     string
	meters int64
	// told is the final stage that follows from the replies to the apps, if any.
	told pb.Stage
}

func (t *town) key(name string, n int) string { return fmt.Sprint(t.prefix, name, n) }

func (t *town) city() string { return t.prefix + "lisbon" }

func (t *town) hire(c scenario.Client) error {
	for i := range drivers {
		if _, err := Work.Call(c.Context(), c, t.key("driver", i), &pb.Shift{City: t.city()}); err != nil {
			return err
		}
	}
	return nil
}

// ride books a ride. The apps of rider and driver then press their buttons, or forget to.
func (t *town) ride(c scenario.Client) error {
	o := &order{id: t.key("ride", len(t.orders)), meters: 1 + c.Rand().Int64N(20_000)}
	t.orders = append(t.orders, o)
	booking := &pb.Booking{Rider: t.key("rider", c.Rand().IntN(riders)), City: t.city(), Meters: o.meters}
	if _, err := Ride.Start(c.Context(), c, o.id, booking); err != nil {
		return err
	}
	for info, err := range Ride.Follow(c.Context(), c, o.id) {
		if err != nil || info.GetEnded() {
			return err
		}
		if trip, err := Track.Call(c.Context(), c, o.id, empty); err != nil || trip.GetDriver() != "" {
			break
		}
	}
	if c.Rand().IntN(5) > 0 {
		if err := o.press(c, Pickup, pb.Stage_STAGE_COMPLETED, 20); err != nil {
			return err
		}
		if err := o.press(c, Dropoff, pb.Stage_STAGE_COMPLETED, 20); err != nil {
			return err
		}
	}
	return o.press(c, Cancel, pb.Stage_STAGE_CANCELED, 4)
}

// press sends a command after a pause, except one time in skip. If it succeeds, the trip must end in the stage.
func (o *order) press(c scenario.Client, button actors.Command[*pb.Empty, *pb.Trip], stage pb.Stage, skip int) error {
	c.Sleep(time.Duration(c.Rand().Int64N(int64(500 * time.Millisecond))))
	if c.Rand().IntN(skip) == 0 {
		return nil
	}
	_, err := button.Call(c.Context(), c, o.id, empty)
	if err == nil && o.told == pb.Stage_STAGE_UNSPECIFIED {
		o.told = stage
	}
	return except(err, "wrong_stage")
}

func (t *town) changeShift(c scenario.Client) error {
	c.Sleep(2 * time.Second)
	shift := &pb.Shift{City: t.city()}
	if c.Rand().IntN(4) == 0 {
		shift.City = ""
	}
	_, err := Work.Call(c.Context(), c, t.key("driver", c.Rand().IntN(drivers)), shift)
	return err
}

// refund returns up to the whole fare of a recent ride.
func (t *town) refund(c scenario.Client) error {
	c.Sleep(200 * time.Millisecond)
	if len(t.orders) == 0 {
		return nil
	}
	recent := t.recent()
	o := recent[c.Rand().IntN(len(recent))]
	_, err := Refund.Call(c.Context(), c, o.id, &pb.Money{Cents: 1 + c.Rand().Int64N(Fare(o.meters))})
	return except(err, "bad_amount")
}

func (t *town) recent() []*order { return t.orders[max(0, len(t.orders)-10):] }

// except drops an expected rejection.
func except(err error, code string) error {
	if actors.RejectionOf(err).GetCode() == code {
		return nil
	}
	return err
}
