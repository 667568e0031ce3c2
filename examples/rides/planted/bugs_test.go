package planted

import (
	"regexp"
	"testing"
)

// bugs are mistakes of logic. The report of each must match names, which has the handler or step.
var bugs = []struct {
	name, names string
	edit
}{
	{
		"a refund ignores pending refunds", `payment/.*\bRefund\b`,
		edit{"hailing/payment.go", "p.Charged - p.Refunded - p.Refunding", "p.Charged - p.Refunded"},
	},
	{
		"a declined refund stays pending", `Declined of payment/`,
		edit{"hailing/payment.go", "tx.State.Refunding -= m.Cents\n\t\t\treturn", "return"},
	},
	{
		"each attempt has its own idempotency key",
		`(Hold|Capture|PayBack|Transfer)#.*attempt 2|attempt 2.*(Hold|Capture|PayBack|Transfer)#`,
		edit{
			"hailing/provider.go", "actors.RunningTask(ctx).ID",
			"actors.RunningTask(ctx).ID+string(rune('0'+actors.RunningTask(ctx).Attempt))",
		},
	},
	{
		"a failed ride keeps its hold", `ride/.*"?hold\b`,
		edit{"hailing/ride.go", ", workflow.UndoTask(void, fare)", ""},
	},
	{
		"a failed ride keeps its driver", `ride/.*book \d`,
		edit{"hailing/ride.go", ", workflow.UndoCall(finish, driver, &pb.Money{})", ""},
	},
	{
		"a busy driver is booked", `driver/.*\bBook\b`,
		edit{"hailing/driver.go", ` || tx.State.Trip != ""`, ""},
	},
	{
		"a payout is not deducted", `driver/.*\bPayday\b`,
		edit{"hailing/driver.go", "\ttx.State.Owed = 0\n", ""},
	},
	{
		"a bounced payout is lost", `Bounced of driver/`,
		edit{"hailing/driver.go", "\towe(tx, payout.Cents)\n", ""},
	},
	{
		"a completed trip can be canceled", `trip/.*\bCancel\b`,
		edit{
			"hailing/trip.go",
			"(*pb.Trip, error) {\n\tif tx.State.Stage != pb.Stage_STAGE_MATCHED {\n\t\treturn nil, wrongStage(tx)\n\t}\n\tnotifyRide",
			"(*pb.Trip, error) {\n\tif tx.State.Stage != pb.Stage_STAGE_MATCHED && tx.State.Stage " +
				"!= pb.Stage_STAGE_COMPLETED {\n\t\treturn nil, wrongStage(tx)\n\t}\n\tnotifyRide",
		},
	},
	{
		"a pickup leaves the trip without a deadline", `trip/.*\bPickup\b`,
		edit{"hailing/trip.go", `overdue.Schedule(tx, empty, actors.In(ridingTime), actors.Named("deadline"))`, `tx.Cancel("deadline")`},
	},
}

func TestInvariantsFindBugs(t *testing.T) {
	long(t)
	invariant := regexp.MustCompile(`(?m)^seed \d+ of scenario rush-hour: ` +
		`at \S+ (no refund|a driver has|trips end|riders pay|payments match|drivers get|riders and drivers).*`)
	for _, bug := range bugs {
		t.Run(bug.name, func(t *testing.T) {
			program := newVariant(t, bug.edit).build(".", "build")
			out, code := run(t, t.TempDir(), program,
				"sim", "--scenario", "rush-hour", "--duration", "15s", "--jobs", "1", "--shrink", "10")
			t.Log(out)
			if code != 8 || !invariant.MatchString(out) || !regexp.MustCompile(bug.names).MatchString(out) {
				t.Errorf("exit code %d; want 8, a violated invariant and %s", code, bug.names)
			}
		})
	}
}
