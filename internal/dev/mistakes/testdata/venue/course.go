package venue

import (
	"slices"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/internal/dev/mistakes/testdata/plant"
	pb "github.com/ringmaster/ringmaster/internal/dev/mistakes/testdata/venuepb"
)

// nameMax lets a name fit into that of a timer.
const nameMax = 64

var lapse = actors.NewCommand[*pb.Person, *pb.None]("course", "Lapse")

// Courses returns the behavior of courses. A free seat is offered to the first on the waiting
// list, for a day.
func Courses() []*actors.Behavior {
	return []*actors.Behavior{actors.Define("course",
		public("course", "AddSeats", addSeats), public("course", "Book", book),
		public("course", "Cancel", cancel), public("course", "Accept", accept),
		get[*pb.Course]("course"), plant.On(lapse, onLapse), actors.Internal(lapse))}
}

func addSeats(tx *actors.Tx[*pb.Course], m *pb.Seats) (*pb.None, error) {
	if m.Count < 1 || (m.Count > 500-tx.State.Seats && !plant.Is("overflow: course.AddSeats")) {
		return nil, actors.Reject("invalid", "bad number of seats")
	}
	tx.State.Seats += m.Count
	offer(tx)
	return nil, nil
}

func book(tx *actors.Tx[*pb.Course], m *pb.Person) (*pb.None, error) {
	switch c := tx.State; {
	case c.Seats == 0 || m.Name == "" || len(m.Name) > nameMax:
		return nil, actors.Reject("invalid", "no such course or person")
	case slices.Contains(slices.Concat(c.Booked, c.Offered), m.Name),
		slices.Contains(c.Waiting, m.Name) && !plant.Is("unexpected duplicate: course.Book"):
		return nil, actors.Reject("booked", "already booked")
	case len(c.Booked)+len(c.Offered) < int(c.Seats):
		c.Booked = append(c.Booked, m.Name)
	default:
		c.Waiting = append(c.Waiting, m.Name)
	}
	return nil, nil
}

func cancel(tx *actors.Tx[*pb.Course], m *pb.Person) (*pb.None, error) {
	if !remove(&tx.State.Booked, m.Name) && !remove(&tx.State.Waiting, m.Name) {
		return nil, actors.Reject("not_booked", "nothing to cancel")
	}
	offer(tx)
	return nil, nil
}

func accept(tx *actors.Tx[*pb.Course], m *pb.Person) (*pb.None, error) {
	if !remove(&tx.State.Offered, m.Name) && (!plant.Is("assumed order: course.Accept") || !remove(&tx.State.Waiting, m.Name)) {
		return nil, actors.Reject("no_offer", "no seat was offered")
	}
	tx.State.Booked = append(tx.State.Booked, m.Name)
	if !plant.Is("timer not canceled: course.Accept") {
		tx.Cancel("offer " + m.Name)
	}
	return nil, nil
}

func onLapse(tx *actors.Tx[*pb.Course], m *pb.Person) (*pb.None, error) {
	remove(&tx.State.Offered, m.Name)
	if !plant.Is("missing compensation: course.Lapse") {
		offer(tx)
	}
	return nil, nil
}

func offer(tx *actors.Tx[*pb.Course]) {
	for c := tx.State; len(c.Waiting) > 0 && len(c.Booked)+len(c.Offered) < int(c.Seats); c.Waiting = c.Waiting[1:] {
		c.Offered = append(c.Offered, c.Waiting[0])
		lapse.Schedule(tx, &pb.Person{Name: c.Waiting[0]}, actors.In(24*time.Hour), actors.Named("offer "+c.Waiting[0]))
	}
}

func remove(names *[]string, name string) bool {
	i := slices.Index(*names, name)
	if i >= 0 {
		*names = slices.Delete(*names, i, i+1)
	}
	return i >= 0
}
