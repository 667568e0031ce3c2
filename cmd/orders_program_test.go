package cmd_test

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"google.golang.org/protobuf/types/known/emptypb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/workflow"
	"github.com/ringmaster/ringmaster/cmd"
	"github.com/ringmaster/ringmaster/examples/checkout"
	pb "github.com/ringmaster/ringmaster/examples/checkout/checkoutpb"
)

// A purchase is the checkout example, except that it waits for the warehouse before it ships. A
// test can thus keep any number of paid orders open across deploys.
var (
	purchase = workflow.New[*pb.Order, *pb.Receipt]("purchase")
	packed   = workflow.NewSignal[*emptypb.Empty]("purchase", "Packed")

	screenPayment = actors.NewTask[*pb.Payment, *emptypb.Empty]("purchase", "Screen")
	chargePayment = actors.NewTask[*pb.Payment, *pb.Receipt]("purchase", "Charge")
	refundPayment = actors.NewTask[*pb.Payment, *emptypb.Empty]("purchase", "Refund")
)

// The releases of the program.
const (
	// firstRelease has version 1.
	firstRelease = "first"
	// secondRelease adds a step and renames the charge in version 2, and keeps version 1.
	secondRelease = "second"
	// carelessRelease renames the charge of version 1 to carelessStep, without a new version.
	carelessRelease = "careless"
	carelessStep    = "payment"
	// repairRelease is the second one, with a version 1 that fits the journals of both names.
	repairRelease = "repair"
)

// cardTimeout is the time limit of a request to the card provider.
const cardTimeout = time.Second

// orders is a program with a workflow. Its first argument is a file with the name of its release
// and the URL of the card provider, so a restart after a change of that file is a deploy.
func orders() {
	text, err := os.ReadFile(os.Args[1])
	if err != nil {
		panic(err)
	}
	os.Args = append(os.Args[:1], os.Args[2:]...)
	release, address, _ := strings.Cut(string(text), " ")

	policy := actors.TaskPolicy{MaxAttempts: 3, Backoff: 200 * time.Millisecond, Timeout: cardTimeout}
	options := []actors.Option{
		workflow.Accept(packed),
		actors.DoWith(chargePayment, policy, func(ctx context.Context, p *pb.Payment) (*pb.Receipt, error) {
			return &pb.Receipt{Payment: actors.RunningTask(ctx).ID, Cents: p.Cents}, postPayment(ctx, address+"/charge", p)
		}),
		actors.DoWith(refundPayment, policy, func(ctx context.Context, p *pb.Payment) (*emptypb.Empty, error) {
			return &emptypb.Empty{}, postPayment(ctx, address+"/refund", p)
		}),
	}
	run := purchaseWith("charge")
	switch release {
	case carelessRelease:
		run = purchaseWith(carelessStep)
	case repairRelease:
		run = purchaseWith("charge", carelessStep)
		fallthrough
	case secondRelease:
		options = append(options, workflow.Version(2), workflow.KeepVersion(1, run),
			actors.Do(screenPayment, func(context.Context, *pb.Payment) (*emptypb.Empty, error) { return &emptypb.Empty{}, nil }))
		run = screenedPurchase
	}
	cmd.Main(workflow.Define(purchase, run, options...), checkout.Inventory())
}

// purchaseWith returns the workflow's function with the given name for its charge. It also continues
// runs that have used a former name.
func purchaseWith(chargeStep string, former ...string) func(*workflow.Run, *pb.Order) (*pb.Receipt, error) {
	return func(r *workflow.Run, o *pb.Order) (*pb.Receipt, error) {
		goods := &pb.Goods{Quantity: o.Quantity}
		payment := &pb.Payment{Order: r.ID(), Cents: o.Cents}
		_, err := workflow.Call(r, "reserve", checkout.Reserve, o.Item, goods, workflow.UndoCall(checkout.Release, o.Item, goods)).Get()
		if err != nil {
			return nil, err
		}
		name := chargeStep
		if i := slices.IndexFunc(former, r.NextStepIs); i >= 0 {
			name = former[i]
		}
		receipt, err := workflow.Task(r, name, chargePayment, payment, workflow.UndoTask(refundPayment, payment)).Get()
		if err != nil {
			return nil, err
		}
		packed.Receive(r, "packed", 0)
		_, err = workflow.Call(r, "ship", checkout.Ship, o.Item, goods).Get()
		return receipt, err
	}
}

func screenedPurchase(r *workflow.Run, o *pb.Order) (*pb.Receipt, error) {
	if _, err := workflow.Task(r, "screen", screenPayment, &pb.Payment{Order: r.ID(), Cents: o.Cents}).Get(); err != nil {
		return nil, err
	}
	return purchaseWith("capture")(r, o)
}

// cardClient keeps a connection for each running task, so that the test does not run out of ports.
var cardClient = &http.Client{Transport: &http.Transport{MaxIdleConnsPerHost: 256}}

func postPayment(ctx context.Context, address string, p *pb.Payment) error {
	query := url.Values{"order": {p.Order}, "cents": {strconv.FormatInt(p.Cents, 10)}, "key": {actors.RunningTask(ctx).ID}}
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, address+"?"+query.Encode(), http.NoBody)
	if err != nil {
		return err
	}
	response, err := cardClient.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	switch response.StatusCode {
	case http.StatusOK:
		return nil
	case http.StatusPaymentRequired:
		return actors.Reject("declined", "the card was declined")
	}
	return fmt.Errorf("the card provider answered %s", response.Status)
}
