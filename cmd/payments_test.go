package cmd_test

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"strings"
	"time"

	"google.golang.org/protobuf/types/known/emptypb"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cmd"
)

// A payment charges the provider at a URL in a task, and counts the results that it gets.
var (
	pay            = actors.NewCommand[*wrapperspb.StringValue, *emptypb.Empty]("payment", "Pay")
	paymentResults = actors.NewQuery[*emptypb.Empty, *wrapperspb.Int64Value]("payment", "Results")
	charged        = actors.NewInternalCommand[*emptypb.Empty, *emptypb.Empty]("payment", "Charged")
	charge         = actors.NewTask[*wrapperspb.StringValue, *emptypb.Empty]("payment", "Charge")
)

// A ledger counts the entries that the tasks of payments make, and is cleared once a year.
var (
	ledgerEnter = actors.NewCommand[*emptypb.Empty, *wrapperspb.Int64Value]("ledger", "Enter")
	ledgerClear = actors.NewInternalCommand[*emptypb.Empty, *emptypb.Empty]("ledger", "Clear")
)

func ledger() *actors.Behavior {
	type tx = actors.Tx[*wrapperspb.Int64Value]
	return actors.Define("ledger",
		actors.On(ledgerEnter, func(tx *tx, _ *emptypb.Empty) (*wrapperspb.Int64Value, error) {
			tx.State.Value++
			return tx.State, nil
		}),
		actors.On(ledgerClear, func(tx *tx, m *emptypb.Empty) (*emptypb.Empty, error) {
			tx.State.Value = 0
			return m, nil
		}),
		actors.Schedule(ledgerClear, "yearly", &emptypb.Empty{}, actors.Cron("@yearly", "UTC")),
	)
}

// payments is a program with tasks.
func payments() {
	type tx = actors.Tx[*wrapperspb.StringValue]
	cmd.Main(ledger(), actors.Define("payment",
		actors.On(pay, func(tx *tx, m *wrapperspb.StringValue) (*emptypb.Empty, error) {
			tx.State.Value += "started "
			charge.Go(tx, m, charged)
			return &emptypb.Empty{}, nil
		}),
		actors.On(charged, func(tx *tx, m *emptypb.Empty) (*emptypb.Empty, error) {
			tx.State.Value += "charged "
			return m, nil
		}),
		actors.Read(paymentResults, func(v actors.View[*wrapperspb.StringValue], _ *emptypb.Empty) (*wrapperspb.Int64Value, error) {
			return wrapperspb.Int64(int64(strings.Count(v.State.GetValue(), "charged"))), nil
		}),
		actors.DoWith(charge, actors.TaskPolicy{MaxAttempts: 3, Backoff: time.Hour}, callProvider),
	))
}

// callProvider has three URLs for scripts, which have no provider: "hang", "fail" and "enter".
func callProvider(ctx context.Context, m *wrapperspb.StringValue) (*emptypb.Empty, error) {
	switch m.GetValue() {
	case "hang":
		<-ctx.Done()
		return nil, ctx.Err()
	case "fail":
		return nil, errors.New("card \x1b[31mdeclined\nby the bank")
	case "enter":
		task := actors.RunningTask(ctx)
		_, err := ledgerEnter.Call(ctx, task.Client, "books", &emptypb.Empty{}, actors.Idempotent(task.ID))
		return &emptypb.Empty{}, err
	}
	address := fmt.Sprintf("%s?id=%s&pid=%d", m.GetValue(), url.QueryEscape(actors.RunningTask(ctx).ID), os.Getpid())
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, address, http.NoBody)
	if err != nil {
		return nil, err
	}
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return nil, err
	}
	return &emptypb.Empty{}, response.Body.Close()
}
