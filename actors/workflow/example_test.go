package workflow_test

import (
	"context"
	"fmt"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/actorstest"
	"github.com/ringmaster/ringmaster/actors/workflow"
)

// exampleT stands in for the t of a test, which examples don't have.
type exampleT struct{ testing.TB }

func (exampleT) Helper()                           {}
func (exampleT) Logf(string, ...any)               {}
func (exampleT) Fatalf(format string, args ...any) { panic(fmt.Sprintf(format, args...)) }
func (exampleT) Context() context.Context          { return context.Background() }

// A saga: when a step fails, the compensations run in reverse order.
func Example() {
	type Item = *wrapperspb.StringValue
	var (
		Trip   = workflow.New[Item, Item]("trip")
		book   = actors.NewTask[Item, Item]("trip", "Book")
		cancel = actors.NewTask[Item, Item]("trip", "CancelBooking")
	)
	plan := func(r *workflow.Run, city Item) (Item, error) {
		for _, name := range []string{"flight", "hotel", "car"} {
			item := wrapperspb.String(name)
			if _, err := workflow.Task(r, name, book, item, workflow.UndoTask(cancel, item)).Get(); err != nil {
				return nil, err
			}
		}
		return city, nil
	}
	behavior := workflow.Define(Trip, plan,
		actors.Do(book, func(_ context.Context, item Item) (Item, error) {
			if item.Value == "hotel" {
				return nil, actors.Reject("sold_out", "no room is left")
			}
			fmt.Println("book", item.Value)
			return item, nil
		}),
		actors.Do(cancel, func(_ context.Context, item Item) (Item, error) {
			fmt.Println("cancel", item.Value, "if it is booked")
			return item, nil
		}))

	client := actorstest.New(exampleT{}, behavior)
	_, err := Trip.Execute(context.Background(), client, "trip-7", wrapperspb.String("Oslo"))
	fmt.Println(err)
	// Output:
	// book flight
	// cancel hotel if it is booked
	// cancel flight if it is booked
	// the run failed: step "hotel": sold_out: no room is left
}

// An approval that waits for three days.
func ExampleSignal_Receive() {
	type Answer = *wrapperspb.StringValue
	var (
		Approval = workflow.New[*wrapperspb.Int64Value, Answer]("approval")
		Decide   = workflow.NewSignal[Answer]("approval", "Decide")
	)
	approve := func(r *workflow.Run, _ *wrapperspb.Int64Value) (Answer, error) {
		if answer, ok := Decide.Receive(r, "decision", 72*time.Hour); ok {
			return answer, nil
		}
		return wrapperspb.String("expired on " + r.Now().Weekday().String()), nil
	}

	ctx := context.Background()
	client := actorstest.New(exampleT{}, workflow.Define(Approval, approve, workflow.Accept(Decide)))
	Approval.Start(ctx, client, "laptop", wrapperspb.Int64(1200))
	Approval.Start(ctx, client, "yacht", wrapperspb.Int64(900_000))
	Decide.Call(ctx, client, "laptop", wrapperspb.String("approved"))
	for _, id := range []string{"laptop", "yacht"} {
		answer, err := Approval.Wait(ctx, client, id)
		fmt.Println(id, answer.GetValue(), err)
	}
	// Output:
	// laptop approved <nil>
	// yacht expired on Thursday <nil>
}

// Children run in parallel until the function waits for them.
func ExampleChild() {
	type Number = *wrapperspb.Int64Value
	var (
		Sum    = workflow.New[Number, Number]("sum")
		Square = workflow.New[Number, Number]("square")
	)
	sum := func(r *workflow.Run, n Number) (Number, error) {
		var squares []*workflow.Future[Number]
		for i := range n.Value {
			squares = append(squares, workflow.Child(r, fmt.Sprint("square ", i), Square, fmt.Sprint(r.ID(), "-", i), wrapperspb.Int64(i)))
		}
		total := wrapperspb.Int64(0)
		for _, f := range squares {
			square, err := f.Get()
			if err != nil {
				return nil, err
			}
			total.Value += square.Value
		}
		return total, nil
	}
	square := func(r *workflow.Run, n Number) (Number, error) {
		r.Sleep("think", time.Hour)
		return wrapperspb.Int64(n.Value * n.Value), nil
	}

	client := actorstest.New(exampleT{}, workflow.Define(Sum, sum), workflow.Define(Square, square))
	total, err := Sum.Execute(context.Background(), client, "first-five", wrapperspb.Int64(5))
	fmt.Println(total.GetValue(), err, "after", client.Now().Sub(actorstest.Start))
	// Output: 30 <nil> after 1h0m0s
}

// A subscription has one round for each month, so its journal never grows. Each month races with a signal.
func ExampleWorkflow_Continue() {
	type Months = *wrapperspb.Int32Value
	var (
		Subscription = workflow.New[Months, Months]("subscription")
		Unsubscribe  = workflow.NewSignal[*wrapperspb.StringValue]("subscription", "Unsubscribe")
	)
	month := func(r *workflow.Run, months Months) (Months, error) {
		if workflow.First(r, "renewal", Unsubscribe.Next(r, "unsubscribe"), r.Timer("month", 30*24*time.Hour)) == 0 {
			return months, nil
		}
		return Subscription.Continue(r, wrapperspb.Int32(months.Value+1))
	}

	ctx := context.Background()
	client := actorstest.New(exampleT{}, workflow.Define(Subscription, month, workflow.Accept(Unsubscribe)))
	client.After(365*24*time.Hour, func() { Unsubscribe.Call(ctx, client, "ann", wrapperspb.String("moved away")) })
	months, err := Subscription.Execute(ctx, client, "ann", wrapperspb.Int32(0))
	fmt.Println(months.GetValue(), err)
	// Output: 12 <nil>
}

// A release that changes the steps keeps the previous function for the runs that are open.
func ExampleKeepVersion() {
	type Note = *wrapperspb.StringValue
	Reminder := workflow.New[Note, Note]("reminder")
	v1 := func(r *workflow.Run, _ Note) (Note, error) {
		r.Sleep("a week", 7*24*time.Hour)
		return wrapperspb.String("version 1"), nil
	}
	v2 := func(r *workflow.Run, _ Note) (Note, error) {
		r.Sleep("ten days", 10*24*time.Hour)
		return wrapperspb.String("version 2"), nil
	}

	ctx := context.Background()
	client := actorstest.New(exampleT{}, workflow.Define(Reminder, v1))
	Reminder.Start(ctx, client, "old", nil)
	client.Deploy(workflow.Define(Reminder, v2, workflow.Version(2), workflow.KeepVersion(1, v1)))
	Reminder.Start(ctx, client, "new", nil)
	for _, id := range []string{"old", "new"} {
		note, err := Reminder.Wait(ctx, client, id)
		fmt.Println(id, note.GetValue(), err)
	}
	// Output:
	// old version 1 <nil>
	// new version 2 <nil>
}
