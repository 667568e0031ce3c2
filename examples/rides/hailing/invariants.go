package hailing

import (
	"errors"
	"fmt"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/scenario"
	pb "github.com/ringmaster/ringmaster/examples/rides/ridespb"
)

// broken returns the error of a rule about an actor.
func broken(kind, key, format string, args ...any) error {
	return scenario.Involving(fmt.Errorf(format, args...), actors.ActorID{Kind: kind, Key: key})
}

// eachOrder turns a rule about one order into a check.
func (t *town) eachOrder(rule func(scenario.Client, *order) error) func(scenario.Client) error {
	return func(c scenario.Client) error {
		for _, o := range t.orders {
			if err := rule(c, o); err != nil {
				return err
			}
		}
		return nil
	}
}

func (t *town) refundsCovered(_ scenario.Client, o *order) error {
	if charged, back := t.bank.totals[OpCapture][o.id], t.bank.totals[OpRefund][o.id]; back > charged {
		return broken("payment", o.id, "the bank refunded %d of %d cents", back, charged)
	}
	return nil
}

// driversExclusive reads a driver between two reads of a trip, so that all three are true at one moment.
func (t *town) driversExclusive(c scenario.Client) error {
	for _, o := range t.recent() {
		trip, err := Track.Call(c.Context(), c, o.id, empty)
		if err != nil || trip.GetDriver() == "" || Ended(trip) {
			continue
		}
		driver, err := DriverStatus.Call(c.Context(), c, trip.Driver, empty)
		after, errAfter := Track.Call(c.Context(), c, o.id, empty)
		if err := errors.Join(err, errAfter); err != nil {
			return err
		}
		if !Ended(after) && driver.Trip != o.id {
			return broken("driver", trip.Driver, "trip %s is under way, but its driver has trip %q", o.id, driver.Trip)
		}
	}
	return nil
}

func (t *town) tripEnded(c scenario.Client, o *order) error {
	trip, err := Track.Call(c.Context(), c, o.id, empty)
	if err == nil && ((trip.Driver != "" && !Ended(trip)) || (o.told != pb.Stage_STAGE_UNSPECIFIED && trip.Stage != o.told)) {
		return broken("trip", o.id, "the trip is in %v, and its apps expect %v", trip.Stage, o.told)
	}
	return err
}

func (t *town) farePaid(c scenario.Client, o *order) error {
	trip, err := Track.Call(c.Context(), c, o.id, empty)
	if err != nil {
		return err
	}
	var want int64
	if trip.Stage == pb.Stage_STAGE_COMPLETED {
		want = Fare(o.meters)
	}
	held, charged, voided := t.bank.totals[OpHold][o.id], t.bank.totals[OpCapture][o.id], t.bank.totals[OpVoid][o.id]
	if charged != want || held > charged+voided {
		return broken("ride", o.id, "the fare is %d, but the bank held %d, captured %d and voided %d", want, held, charged, voided)
	}
	return nil
}

func (t *town) booksMatch(c scenario.Client, o *order) error {
	p, err := Balance.Call(c.Context(), c, o.id, empty)
	charged, back := t.bank.totals[OpCapture][o.id], t.bank.totals[OpRefund][o.id]
	if err == nil && (p.Charged != charged || p.Refunded != back || p.Refunding != 0) {
		return broken("payment", o.id, "it has %d charged, %d refunding and %d refunded; the bank has %d charged and %d refunded",
			p.Charged, p.Refunding, p.Refunded, charged, back)
	}
	return err
}

func (t *town) driversPaid(c scenario.Client) error {
	earned := map[string]int64{}
	for _, o := range t.orders {
		trip, err := Track.Call(c.Context(), c, o.id, empty)
		if err != nil {
			return err
		}
		if trip.Stage == pb.Stage_STAGE_COMPLETED {
			earned[trip.Driver] += Share(Fare(o.meters))
		}
	}
	for i := range drivers {
		key := t.key("driver", i)
		if got := t.bank.totals[OpTransfer][key]; got != earned[key] {
			return broken("driver", key, "the driver earned %d cents, and got %d", earned[key], got)
		}
	}
	return nil
}

func (t *town) allFree(c scenario.Client) error {
	for i := range riders {
		if rider, err := RiderStatus.Call(c.Context(), c, t.key("rider", i), empty); err != nil {
			return err
		} else if rider.Ride != "" {
			return broken("ride", rider.Ride, "rider %d is still on the ride", i)
		}
	}
	for i := range drivers {
		if driver, err := DriverStatus.Call(c.Context(), c, t.key("driver", i), empty); err != nil {
			return err
		} else if driver.Trip != "" {
			return broken("ride", driver.Trip, "driver %d is still on its trip", i)
		}
	}
	return nil
}
