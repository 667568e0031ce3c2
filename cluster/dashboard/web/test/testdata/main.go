// This program has the workflows of the dashboard's browser tests. A test makes a task fail, or the
// function of a trip panic, by creating a file in the nodes' directory.
package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"time"

	"google.golang.org/protobuf/types/known/structpb"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/workflow"
	"github.com/ringmaster/ringmaster/cmd"
	"github.com/ringmaster/ringmaster/examples/approval"
	"github.com/ringmaster/ringmaster/examples/approval/approvalpb"
	"github.com/ringmaster/ringmaster/examples/counter"
	"github.com/ringmaster/ringmaster/examples/counter/counterpb"
	"github.com/ringmaster/ringmaster/examples/room"
)

type (
	object = *structpb.Struct
	text   = *wrapperspb.StringValue
)

var (
	trip    = workflow.New[object, object]("trip")
	confirm = workflow.NewSignal[*approvalpb.Decision]("trip", "Confirm")
	note    = workflow.NewSignal[text]("trip", "Note")
	book    = actors.NewTask[object, object]("trip", "Book")
	release = actors.NewTask[object, object]("trip", "Release")
	charge  = actors.NewTask[object, object]("trip", "Charge")

	batch = workflow.New[object, text]("batch")
	next  = workflow.NewSignal[object]("batch", "Next")
	echo  = actors.NewTask[text, text]("batch", "Echo")

	agent = workflow.New[object, text]("agent")
	hint  = workflow.NewSignal[text]("agent", "Hint")
	think = actors.NewTask[text, text]("agent", "Think")
	fetch = actors.NewTask[text, text]("agent", "Fetch")

	send      = actors.NewCommand[text, text]("mailer", "Send")
	delivered = actors.NewInternalCommand[text, text]("mailer", "Delivered")
	deliver   = actors.NewTask[text, text]("mailer", "Deliver")
)

func main() {
	patient := actors.TaskPolicy{MaxAttempts: 5, Backoff: time.Hour}
	behaviors := []*actors.Behavior{
		counter.Behavior(), room.Behavior(), approval.Behavior(approval.Discard), mailer(patient), probe(),
		wallet(os.Getenv("RINGMASTER_RELEASE") == badRelease),
		workflow.Define(agent, research, workflow.Accept(hint), workflow.Progress[text](think),
			actors.Do(think, answer), actors.Do(fetch, download)),
		workflow.Define(batch, repeat, workflow.Accept(next),
			actors.Do(echo, func(_ context.Context, m text) (text, error) { return m, nil })),
	}
	if os.Getenv("WITHOUT_TRIPS") == "" {
		behaviors = append(behaviors, workflow.Define(errand, runErrand),
			workflow.Define(trip, travel, workflow.Accept(confirm), workflow.Accept(note), workflow.Deadline(30*24*time.Hour),
				actors.DoWith(book, actors.TaskPolicy{MaxAttempts: 5, Backoff: 100 * time.Millisecond}, provide),
				actors.DoWith(charge, patient, provide), actors.Do(release, provide)))
	}
	cmd.Main(behaviors...)
}

// mailer has an internal command, and a task that fails for "nobody".
func mailer(policy actors.TaskPolicy) *actors.Behavior {
	return actors.Define("mailer",
		actors.On(send, func(tx *actors.Tx[text], m text) (text, error) {
			tx.State.Value = m.GetValue()
			deliver.Go(tx, m, delivered)
			return m, nil
		}),
		actors.On(delivered, func(_ *actors.Tx[text], m text) (text, error) { return m, nil }),
		actors.DoWith(deliver, policy, func(_ context.Context, m text) (text, error) {
			if m.GetValue() == "nobody" {
				return nil, errors.New("the provider answers 503 Service Unavailable")
			}
			return m, nil
		}))
}

// travel has a step of each type.
func travel(r *workflow.Run, in object) (object, error) {
	one := &counterpb.AddRequest{Delta: 1}
	workflow.Call(r, "count the trip",
		counter.Add, "trips", one, workflow.UndoCall(counter.Add, "trips", &counterpb.AddRequest{Delta: -1})).Get()
	flight := fields("flight", "LIS-OSL", "ms", 180)
	hotel := fields("hotel", "Fjord View", "ms", 60, "failures", 2)
	err := workflow.All(r, workflow.Task(r, "flight", book, flight, workflow.UndoTask(release, flight)),
		workflow.Task(r, "hotel", book, hotel, workflow.UndoTask(release, hotel)))
	if err != nil {
		return nil, err
	}
	if in.GetFields()["fragile"].GetBoolValue() && exists("panic") {
		panic("no rate for the currency NOK")
	}
	if approver := in.GetFields()["approver"].GetStringValue(); approver != "" {
		if _, err := workflow.Child(r, "approval", approval.Approval, r.ID(),
			&approvalpb.Request{Title: "A trip to Oslo", Approver: approver}).Get(); err != nil {
			return nil, err
		}
	}
	answer := confirm.Next(r, "confirmation")
	if workflow.First(r, "answer or expiry", answer, r.Timer("expiry", 72*time.Hour)) == 1 {
		return nil, actors.Reject("expired", "the traveler did not confirm")
	}
	receipt, err := workflow.Task(r, "charge", charge, in).Get()
	if err != nil {
		return nil, err
	}
	r.Commit("paid")
	return receipt, nil
}

// provide is another system. The request says how long it takes, and how it fails.
func provide(ctx context.Context, m object) (object, error) {
	task := actors.RunningTask(ctx)
	f := m.GetFields()
	wait, stop := context.WithTimeout(ctx, time.Duration(f["ms"].GetNumberValue())*time.Millisecond)
	defer stop()
	<-wait.Done()
	switch {
	case exists(task.Name + "-down"):
		return nil, errors.New("the provider answers 503 Service Unavailable")
	case task.Name == "Book" && float64(task.Attempt) <= f["failures"].GetNumberValue():
		return nil, errors.New("connection reset by peer")
	case f["decline"] != nil:
		return nil, actors.Reject("declined", "%s", f["decline"].GetStringValue())
	}
	return fields("reference", strings.ToUpper(task.ID[len(task.ID)-8:])), nil
}

// repeat fills a journal. Its first two steps have messages of the given size.
func repeat(r *workflow.Run, in object) (text, error) {
	f := in.GetFields()
	message := strings.Repeat("x", int(f["bytes"].GetNumberValue()))
	for i := range int(f["steps"].GetNumberValue()) {
		_, err := workflow.Task(r, fmt.Sprintf("%s %d", f["name"].GetStringValue(), i+1), echo, wrapperspb.String(message)).Get()
		if err != nil {
			return nil, err
		}
		if i > 0 {
			message = "small"
		}
	}
	if f["wait"].GetBoolValue() {
		input, _ := next.Receive(r, "next round", 0)
		return batch.Continue(r, input)
	}
	return wrapperspb.String("done"), nil
}

// research streams an answer, and then runs a map.
func research(r *workflow.Run, in object) (text, error) {
	out, err := workflow.Task(r, "answer", think, wrapperspb.String(in.GetFields()["answer"].GetStringValue())).Get()
	if err != nil {
		return nil, err
	}
	var pages []text
	for _, page := range strings.Fields("ok ok ok ok ok missing slow slow ok ok") {
		pages = append(pages, wrapperspb.String(page))
	}
	_, _ = workflow.Map(r, "sources", fetch, pages, workflow.Concurrency(2), workflow.CollectErrors(), workflow.UndoTask(fetch, out))
	return out, nil
}

// answer reports each word. It pauses before the word "then".
func answer(ctx context.Context, m text) (text, error) {
	for word := range strings.FieldsSeq(m.GetValue()) {
		if word == "then" {
			pause("Think-slow")
		}
		if err := actors.Report(ctx, wrapperspb.String(word+" ")); err != nil {
			return nil, err
		}
	}
	return m, nil
}

func download(_ context.Context, m text) (text, error) {
	switch m.GetValue() {
	case "missing":
		return nil, errors.New("404 Not Found")
	case "slow":
		pause("Fetch-slow")
	}
	return m, nil
}

// pause waits while a file exists. It ignores contexts, like a task that is slow to stop.
func pause(name string) {
	for exists(name) {
		time.Sleep(20 * time.Millisecond)
	}
}

func fields(pairs ...any) object {
	m := map[string]any{}
	for i := 0; i < len(pairs); i += 2 {
		m[fmt.Sprint(pairs[i])] = pairs[i+1]
	}
	s, err := structpb.NewStruct(m)
	if err != nil {
		panic(err)
	}
	return s
}

func exists(name string) bool {
	_, err := os.Stat(name)
	return err == nil
}
