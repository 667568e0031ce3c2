package sim

import (
	"context"
	"fmt"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/workflow"
	"github.com/ringmaster/ringmaster/cluster/sim/testdata/trialpb"
)

// An order is a piece of work that marks three depots once each. Its text is "SORT NUMBER DEPOT1 DEPOT2 DEPOT3", and its
// sort decides how it gets from the first depot to the others. The marks show what happened without the log.
type (
	orderText = *wrapperspb.StringValue
	depotTx   = *actors.Tx[*trialpb.Ledger]
)

var (
	depotBegin   = actors.NewCommand[orderText, orderText]("depot", "Begin")
	depotForward = actors.NewCommand[orderText, orderText]("depot", "Forward")
	depotMark    = actors.NewCommand[orderText, orderText]("depot", "Mark")
	depotPack    = actors.NewTask[orderText, orderText]("depot", "Pack")
	courier      = workflow.New[orderText, orderText]("courier")
	courierDrive = actors.NewTask[orderText, orderText]("courier", "Drive")

	orderSorts = []string{"send", "transaction", "timer", "task", "run"}
)

func parseOrder(text string) (sort string, depots []string) {
	fields := strings.Fields(text)
	return fields[0], fields[2:]
}

func depots(task func(context.Context, orderText) (orderText, error)) []*actors.Behavior {
	return []*actors.Behavior{
		actors.Define("depot",
			actors.On(depotBegin, beginOrder), actors.On(depotForward, forwardOrder), actors.On(depotMark, markOrder),
			actors.Do(depotPack, task)),
		workflow.Define(courier, runCourier, actors.Do(courierDrive, task)),
	}
}

func beginOrder(tx depotTx, m orderText) (orderText, error) {
	switch sort, depots := parseOrder(m.GetValue()); sort {
	case "send":
		depotMark.Send(tx, depots[1], m)
		depotMark.Send(tx, depots[2], m)
	case "transaction":
		depotMark.Send(tx, depots[1], m, actors.Atomic())
		depotMark.Send(tx, depots[2], m, actors.Atomic())
	case "timer":
		depotForward.Schedule(tx, m, actors.In(time.Second), actors.Named(m.GetValue()))
	case "task":
		depotPack.Go(tx, m, depotForward)
	}
	return markOrder(tx, m)
}

func forwardOrder(tx depotTx, m orderText) (orderText, error) {
	_, depots := parseOrder(m.GetValue())
	for _, key := range depots[1:] {
		depotMark.Send(tx, key, m)
	}
	return nil, nil
}

func markOrder(tx depotTx, m orderText) (orderText, error) {
	if tx.State.Count == nil {
		tx.State.Count = map[string]uint64{}
	}
	tx.State.Count[m.GetValue()]++
	heard.Put(tx, m.GetValue(), &trialpb.Heard{Times: 1})
	tx.Emit(m)
	return nil, nil
}

func runCourier(r *workflow.Run, m orderText) (orderText, error) {
	if _, err := workflow.Task(r, "drive", courierDrive, m).Get(); err != nil {
		return nil, err
	}
	r.Sleep("rest", 300*time.Millisecond)
	_, depots := parseOrder(m.GetValue())
	for _, key := range depots {
		if _, err := workflow.Call(r, "visit "+key, depotMark, key, m).Get(); err != nil {
			return nil, err
		}
	}
	return m, nil
}

// order is what a client knows of an order.
type order struct {
	text string
	// run is the ID of its workflow run, if it has one.
	run string
	err error
}

// orderBook places orders among one depot in each partition, and checks their marks.
type orderBook struct {
	depots []string
	// placed has the orders whose calls have returned. last is the number of the newest order.
	placed []order
	last   int
	// marks has the states of the depots at the last read.
	marks map[string]*trialpb.Ledger
}

func newOrderBook(cfg *Config) *orderBook {
	b := &orderBook{marks: map[string]*trialpb.Ledger{}}
	for p := range uint64(cfg.Partitions) {
		b.depots = append(b.depots, cfg.keyIn("d", "depot", p+1))
	}
	return b
}

func (b *orderBook) place(c *Client, sort string, first, second, third int) {
	b.last++
	o := order{text: fmt.Sprintf("%s %d %s %s %s", sort, b.last, b.depots[first], b.depots[second], b.depots[third])}
	if sort == "run" {
		o.run = fmt.Sprint(b.last)
		_, o.err = courier.Start(c.Context(), c, o.run, wrapperspb.String(o.text))
	} else {
		_, o.err = depotBegin.Call(c.Context(), c, b.depots[first], wrapperspb.String(o.text))
	}
	b.placed = append(b.placed, o)
}

func (b *orderBook) placeAny(c *Client) {
	route := c.rng.Perm(len(b.depots))
	b.place(c, orderSorts[c.rng.IntN(len(orderSorts))], route[0], route[1], route[2])
}

// placeAll starts each sort of work in each partition, and sends from each partition to each other one.
func (b *orderBook) placeAll(c *Client) error {
	n, before := len(b.depots), len(b.placed)
	for from := range n {
		for _, sort := range orderSorts {
			b.place(c, sort, from, (from+1)%n, (from+2)%n)
		}
		for step := 3; step < n; step++ {
			b.place(c, "send", from, (from+1)%n, (from+step)%n)
		}
	}
	for _, o := range b.placed[before:] {
		if o.err != nil {
			return fmt.Errorf("order %q: %w", o.text, o.err)
		}
	}
	return nil
}

func (b *orderBook) readMarks(c *Client) error {
	for _, key := range b.depots {
		stored, err := c.ReadActor(c.Context(), actors.ActorID{Kind: "depot", Key: key})
		if err != nil {
			return fmt.Errorf("read depot/%s: %w", key, err)
		}
		b.marks[key] = &trialpb.Ledger{}
		if err := proto.Unmarshal(stored.GetState(), b.marks[key]); err != nil {
			return err
		}
	}
	return nil
}

func (b *orderBook) marksOf(o order) (marks [3]uint64) {
	_, depots := parseOrder(o.text)
	for i, key := range depots {
		marks[i] = b.marks[key].GetCount()[o.text]
	}
	return marks
}

// checkOnce checks that each order took effect once, or not at all if its caller got an error.
func (b *orderBook) checkOnce(c *Client, orders []order) error {
	if err := b.readMarks(c); err != nil {
		return err
	}
	for _, o := range orders {
		marks := b.marksOf(o)
		mayHaveRun := o.err == nil || actors.CodeOf(o.err) == actors.CodeOutcomeUnknown
		switch {
		case marks == [3]uint64{} && o.err != nil:
		case marks != [3]uint64{1, 1, 1} || !mayHaveRun:
			return fmt.Errorf("order %q has left the marks %v; its call returned %s", o.text, marks, fmt.Sprint(o.err))
		case o.run != "":
			if info, _ := courier.Status(c.Context(), c, o.run); !info.GetEnded() {
				return fmt.Errorf("the run of order %q has not ended: %v", o.text, info)
			}
		}
	}
	return nil
}

// lostParts counts, for each depot, the transactions that have marked only other depots.
func (b *orderBook) lostParts(orders []order) map[string]int {
	lost := map[string]int{}
	for _, o := range orders {
		sort, depots := parseOrder(o.text)
		marks := b.marksOf(o)
		for i, key := range depots {
			if sort == "transaction" && marks[i] == 0 && marks != [3]uint64{} {
				lost["depot/"+key]++
			}
		}
	}
	return lost
}
