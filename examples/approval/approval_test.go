package approval_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"google.golang.org/protobuf/types/known/emptypb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/actorstest"
	"github.com/ringmaster/ringmaster/examples/approval"
	pb "github.com/ringmaster/ringmaster/examples/approval/approvalpb"
)

const day = 24 * time.Hour

var laptop = &pb.Request{Title: "a laptop", Requester: "ann", Approver: "bob"}

// recordMails replaces the mailer, and returns the list of its mails.
func recordMails(w *actorstest.World) *[]string {
	var mails []string
	start := w.Now()
	actorstest.Fake(w, approval.Send, func(_ context.Context, m *pb.Mail) (*emptypb.Empty, error) {
		mails = append(mails, fmt.Sprintf("day %d, to %s: %s", w.Now().Sub(start)/day, m.To, m.Subject))
		return &emptypb.Empty{}, nil
	})
	return &mails
}

// Execute lets virtual time pass until the run ends.
func TestApprovalAfterAReminder(t *testing.T) {
	w := actorstest.New(t, approval.Behavior(approval.Discard))
	mails := recordMails(w)
	w.After(5*day, func() {
		if _, err := approval.Decide.Call(t.Context(), w, "17", &pb.Decision{Approved: true}); err != nil {
			t.Error(err)
		}
	})

	decision, err := approval.Approval.Execute(t.Context(), w, "17", laptop)

	if err != nil || !decision.Approved {
		t.Errorf("got %v, %v, want an approval", decision, err)
	}
	want := []string{"day 0, to bob: Please decide: a laptop", "day 3, to bob: Reminder: a laptop", "day 5, to ann: Approved: a laptop"}
	if diff := cmp.Diff(want, *mails); diff != "" {
		t.Error(diff)
	}
}

func TestRequestExpiresAfterSevenDays(t *testing.T) {
	w := actorstest.New(t, approval.Behavior(approval.Discard))
	mails := recordMails(w)
	_, err := approval.Approval.Execute(t.Context(), w, "17", laptop)
	if actors.RejectionOf(err).GetCode() != "expired" || !slices.Contains(*mails, "day 7, to ann: Expired: a laptop") {
		t.Errorf("got %v, and the mails %q", err, *mails)
	}
	if _, err := approval.Decide.Call(t.Context(), w, "17", &pb.Decision{Approved: true}); actors.RejectionOf(err).GetCode() != "ended" {
		t.Errorf("a late decision got %v, want the rejection ended", err)
	}
}

// Explore repeats the run with a crash, a failure, a cancellation or a delay at each step.
func TestNoFaultTurnsADenialIntoAnApproval(t *testing.T) {
	actorstest.Explore(t, func(t *testing.T, w *actorstest.World) {
		mails := recordMails(w)
		w.After(5*day, func() {
			_, _ = approval.Decide.Call(t.Context(), w, "17", &pb.Decision{Comment: "no"}) // a fault may have ended the run
		})
		decision, err := approval.Approval.Execute(t.Context(), w, "17", laptop)
		if (err == nil && decision.Comment != "no") || strings.Contains(fmt.Sprint(*mails), "Approved") {
			t.Errorf("got %v, and the mails %q", decision, *mails)
		}
	}, approval.Behavior(approval.Discard))
}
