// Package approval is a workflow that waits for a person. It asks for a decision, sends a reminder
// after three days, and gives up after seven.
package approval

import (
	"context"
	"time"

	"google.golang.org/protobuf/types/known/emptypb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/workflow"
	pb "github.com/ringmaster/ringmaster/examples/approval/approvalpb"
)

// The workflow, its signal and its task.
var (
	Approval = workflow.New[*pb.Request, *pb.Decision]("approval")
	Decide   = workflow.NewSignal[*pb.Decision]("approval", "Decide")

	Send = actors.NewTask[*pb.Mail, *emptypb.Empty]("approval", "Send")
)

const day = 24 * time.Hour

// A Mailer sends a mail. It runs as a task, so it may block, and it runs at least once.
type Mailer func(context.Context, *pb.Mail) (*emptypb.Empty, error)

// Discard is a Mailer for trying out approvals. It sends nothing.
func Discard(context.Context, *pb.Mail) (*emptypb.Empty, error) { return &emptypb.Empty{}, nil }

// Behavior returns the workflow, with its task bound to a mailer.
func Behavior(m Mailer) *actors.Behavior {
	return workflow.Define(Approval, approve, workflow.Accept(Decide), workflow.Retention(90*day),
		actors.DoWith(Send, actors.TaskPolicy{MaxAttempts: 20, Timeout: time.Minute}, m))
}

func approve(r *workflow.Run, in *pb.Request) (*pb.Decision, error) {
	if _, err := workflow.Task(r, "ask", Send, &pb.Mail{To: in.Approver, Subject: "Please decide: " + in.Title}).Get(); err != nil {
		return nil, err
	}
	decision, ok := Decide.Receive(r, "decision", 3*day)
	if !ok {
		// Without Get, the function goes on at once, and a lost reminder does not fail the run.
		workflow.Task(r, "remind", Send, &pb.Mail{To: in.Approver, Subject: "Reminder: " + in.Title})
		decision, ok = Decide.Receive(r, "late decision", 4*day)
	}
	if !ok {
		report(r, in, "Expired: ")
		return nil, actors.Reject("expired", "%s did not decide within 7 days", in.Approver)
	}
	if decision.Approved {
		report(r, in, "Approved: ")
	} else {
		report(r, in, "Denied: ")
	}
	return decision, nil
}

// report mails the outcome to the requester. It waits, because a run that fails cancels its open
// tasks. The outcome holds even if the mail is lost.
func report(r *workflow.Run, in *pb.Request, outcome string) {
	_, _ = workflow.Task(r, "report", Send, &pb.Mail{To: in.Requester, Subject: outcome + in.Title}).Get()
}
