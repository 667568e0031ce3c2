package actors_test

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/actorstest"
	pb "github.com/ringmaster/ringmaster/examples/counter/counterpb"
)

// exampleT stands for the t of a test, which examples do not have.
type exampleT struct{ testing.TB }

func (exampleT) Helper()                           {}
func (exampleT) Logf(string, ...any)               {}
func (exampleT) Fatalf(format string, args ...any) { panic(fmt.Sprintf(format, args...)) }
func (exampleT) Context() context.Context          { return context.Background() }

// A lease expires unless it is renewed: a renewal replaces the timer of the same name.
func ExampleCommand_Schedule() {
	renew := actors.NewCommand[*pb.AddRequest, *pb.Count]("lease", "Renew")
	expire := actors.NewCommand[*pb.GetRequest, *pb.Count]("lease", "Expire")
	lease := actors.Define("lease",
		actors.On(renew, func(tx *actors.Tx[*pb.Counter], m *pb.AddRequest) (*pb.Count, error) {
			tx.State.Value = 1
			expire.Schedule(tx, &pb.GetRequest{}, actors.In(time.Duration(m.Delta)*time.Second), actors.Named("expiry"))
			return nil, nil
		}),
		actors.On(expire, func(tx *actors.Tx[*pb.Counter], _ *pb.GetRequest) (*pb.Count, error) {
			tx.State.Value = 0
			fmt.Println("expired at", tx.Now().Format(time.TimeOnly))
			return nil, nil
		}),
	)
	w := actorstest.New(exampleT{}, lease)
	for range 2 {
		_, err := renew.Call(context.Background(), w, "door", &pb.AddRequest{Delta: 30})
		fmt.Println("renewed at", w.Now().Format(time.TimeOnly), err)
		w.Advance(20 * time.Second)
	}
	w.Advance(time.Minute)
	// Output:
	// renewed at 12:00:00 <nil>
	// renewed at 12:00:20 <nil>
	// expired at 12:00:50
}

// Slow work runs outside of the turn, at least once. Its result comes back as a command.
func ExampleTask_Go() {
	count := actors.NewTask[*pb.GetRequest, *pb.AddRequest]("counter", "Count")
	start := actors.NewCommand[*pb.GetRequest, *pb.Count]("counter", "Start")
	behavior := actors.Define("counter",
		actors.On(start, func(tx *actors.Tx[*pb.Counter], m *pb.GetRequest) (*pb.Count, error) {
			count.Go(tx, m, add)
			return nil, nil
		}),
		actors.On(add, func(tx *actors.Tx[*pb.Counter], m *pb.AddRequest) (*pb.Count, error) {
			tx.State.Value += m.Delta
			return &pb.Count{Value: tx.State.Value}, nil
		}),
		actors.Do(count, func(context.Context, *pb.GetRequest) (*pb.AddRequest, error) {
			return &pb.AddRequest{Delta: 42}, nil // For example, by asking another system.
		}),
	)
	w := actorstest.New(exampleT{}, behavior)
	_, err := start.Call(context.Background(), w, "c", &pb.GetRequest{})
	fmt.Println(w.Tasks(), err)
	w.RunTasks()
	fmt.Println(actorstest.State[*pb.Counter](w, actors.ActorID{Kind: "counter", Key: "c"}).GetValue())
	// Output:
	// [counter/c Count] <nil>
	// 42
}

// A dashboard that accepts a state of up to one second ago. Any replica can answer it.
func ExampleMaxLag() {
	client := actorstest.New(exampleT{}, counter())
	ctx := context.Background()
	_, _ = add.Call(ctx, client, "page-42", &pb.AddRequest{Delta: 3})
	n, err := get.Call(ctx, client, "page-42", &pb.GetRequest{}, actors.MaxLag(time.Second))
	fmt.Println(n.GetValue(), err)
	// Output: 3 <nil>
}

// The same payment may arrive twice, and counts once.
func ExampleIdempotent() {
	client := actorstest.New(exampleT{}, counter())
	ctx := context.Background()
	for range 2 {
		n, err := add.Call(ctx, client, "page-42", &pb.AddRequest{Delta: 3}, actors.Idempotent("payment-17"))
		fmt.Println(n.GetValue(), err)
	}
	// Output:
	// 3 <nil>
	// 3 <nil>
}

// The code of an error says whether the command ran.
func ExampleCodeOf() {
	client := actorstest.New(exampleT{}, counter())
	ctx := context.Background()
	_, err := add.Call(ctx, client, "page-42", &pb.AddRequest{Delta: -1})
	switch code := actors.CodeOf(err); code {
	case actors.CodeOK:
		fmt.Println("done")
	case actors.CodeRejected, actors.CodeFailed:
		fmt.Println("nothing changed:", actors.CodeName(code))
	case actors.CodeUnavailable, actors.CodeOverloaded:
		fmt.Println("did not run, retry")
	case actors.CodeOutcomeUnknown:
		fmt.Println("ask for the outcome")
	}
	// Output: nothing changed: rejected
}

// An order reserves goods, and gets the stock's reply in a turn of its own.
func ExampleReplyTo() {
	reserve := actors.NewCommand[*pb.AddRequest, *pb.Count]("stock", "Reserve")
	stock := actors.Define("stock", actors.On(reserve, func(tx *actors.Tx[*pb.Counter], m *pb.AddRequest) (*pb.Count, error) {
		tx.State.Value += m.Delta
		return &pb.Count{Value: tx.State.Value}, nil
	}))

	place := actors.NewCommand[*pb.AddRequest, *pb.Count]("order", "Place")
	reserved := actors.NewCommand[*pb.Count, *pb.Count]("order", "Reserved")
	order := actors.Define("order",
		actors.On(place, func(tx *actors.Tx[*pb.Counter], m *pb.AddRequest) (*pb.Count, error) {
			reserve.Send(tx, "tea", m, actors.ReplyTo(reserved), actors.CorrelationID("line 1"))
			return nil, nil
		}),
		actors.On(reserved, func(tx *actors.Tx[*pb.Counter], m *pb.Count) (*pb.Count, error) {
			fmt.Printf("%s, %s: %d reserved\n", tx.CorrelationID(), tx.From(), m.GetValue())
			return nil, nil
		}),
	)
	w := actorstest.New(exampleT{}, order, stock)
	_, err := place.Call(context.Background(), w, "1001", &pb.AddRequest{Delta: 3})
	fmt.Println("placed:", err)
	w.Settle()
	// Output:
	// placed: <nil>
	// line 1, stock/tea: 3 reserved
}

// A turn asks another actor, and gets the answer in a later turn.
func ExampleQuery_Send() {
	check := actors.NewCommand[*pb.GetRequest, *pb.Count]("monitor", "Check")
	counted := actors.NewCommand[*pb.Count, *pb.Count]("monitor", "Counted")
	monitor := actors.Define("monitor",
		actors.On(check, func(tx *actors.Tx[*pb.Counter], m *pb.GetRequest) (*pb.Count, error) {
			get.Send(tx, "page-42", m, actors.ReplyTo(counted))
			return nil, nil
		}),
		actors.On(counted, func(tx *actors.Tx[*pb.Counter], m *pb.Count) (*pb.Count, error) {
			fmt.Println(tx.From(), "is at", m.GetValue())
			return nil, nil
		}),
	)
	w := actorstest.New(exampleT{}, monitor, counter())
	ctx := context.Background()
	_, _ = add.Call(ctx, w, "page-42", &pb.AddRequest{Delta: 7})
	_, _ = check.Call(ctx, w, "m", &pb.GetRequest{})
	w.Settle()
	// Output: counter/page-42 is at 7
}
