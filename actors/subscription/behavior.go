package subscription

import (
	"google.golang.org/protobuf/types/known/emptypb"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/messages"
)

const kind = actors.SubscriptionKind

// CatalogKey is the key of the catalog. For the keys of cursors, see ring.CursorKey.
const CatalogKey = "catalog"

// The methods of the catalog. Delete needs only the name.
var (
	Create = actors.NewCommand[*messages.CreateSubscription, *messages.Subscription](kind, "Create")
	Update = actors.NewCommand[*messages.UpdateSubscription, *messages.Subscription](kind, "Update")
	Delete = actors.NewCommand[*messages.Subscription, *messages.Subscription](kind, "Delete")
	List   = actors.NewQuery[*emptypb.Empty, *messages.SubscriptionCatalog](kind, "List")
)

// The methods of a cursor.
var (
	// Progress returns the cursor; it is empty until the catalog's send has arrived.
	Progress = actors.NewQuery[*emptypb.Empty, *messages.SubscriptionCursor](kind, "Progress")
	// Undelivered lists the failing and the skipped events.
	Undelivered = actors.NewQuery[*emptypb.Empty, *messages.UndeliveredEvents](kind, "Undelivered")
	// Skip sets failing events aside, so that their actors' later events are delivered.
	Skip = actors.NewCommand[*messages.SelectEvents, *messages.SelectedEvents](kind, "Skip")
	// Resend retries failing events now, and queues skipped events again.
	Resend = actors.NewCommand[*messages.SelectEvents, *messages.SelectedEvents](kind, "Resend")

	configure   = actors.NewInternalCommand[*messages.ConfigureCursor, *emptypb.Empty](kind, "Configure")
	forget      = actors.NewInternalCommand[*wrapperspb.Int64Value, *emptypb.Empty](kind, "Forget")
	loadDue     = actors.NewQuery[*messages.LoadDueEvents, *messages.DueEvents](kind, "LoadDue")
	commitRound = actors.NewCommand[*messages.DeliveryRound, *emptypb.Empty](kind, "CommitRound")
)

// The codes of rejections.
const (
	RejectExists  = "exists"
	RejectUnknown = "unknown_subscription"
	RejectTooMany = "too_many"
	rejectStale   = "stale_round"
)

type (
	turn = *actors.Tx[*messages.SubscriptionState]
	view = actors.View[*messages.SubscriptionState]
)

// Behavior is the behavior of the catalog and the cursors.
func Behavior() *actors.Behavior {
	return actors.Define(kind,
		actors.On(Create, onCreate), actors.On(Update, onUpdate), actors.On(Delete, onDelete), actors.Read(List, onList),
		actors.On(configure, onConfigure), actors.Read(Progress, onProgress),
		actors.Read(loadDue, onLoadDue), actors.On(commitRound, onCommitRound), actors.On(forget, onForget),
		actors.Read(Undelivered, onUndelivered), actors.On(Skip, onSkip), actors.On(Resend, onResend),
		// Queues hold the events of any behavior, whatever its limits.
		actors.MaxValue(actors.TurnBytesMax), actors.MaxEffects(actors.TurnBytesMax),
		actors.MaxReply(actors.TurnBytesMax), actors.MaxState(actors.TurnBytesMax),
	)
}
