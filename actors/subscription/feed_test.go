package subscription

import (
	"log/slog"
	"testing"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/messages"
)

func TestNewMasterCommitsBeforeItPostsDuringCopy(t *testing.T) {
	n := &manualNode{}
	answer := func(term uint64, m proto.Message) {
		t.Helper()
		payload, err := proto.Marshal(m)
		if err != nil {
			t.Fatal(err)
		}
		n.done(&messages.Reply{Code: messages.Code_CODE_OK, Payload: payload, Term: term})
	}
	read := func(term uint64) {
		answer(term, &messages.DueEvents{Cursor: &messages.SubscriptionCursor{
			Subscription: &messages.Subscription{Changes: true}, Feed: &messages.FeedProgress{Copy: &messages.FeedCopy{}},
		}})
		n.timer()
		answer(term, &messages.ChangeBatch{Changes: []*messages.Change{{Key: "a"}}})
	}
	NewDeliverer(n, slog.New(slog.DiscardHandler), nil).Wake(cursorKey)
	for _, term := range []uint64{5, 7} {
		read(term)
		if n.posts > 0 || n.call.GetMethod() != commitRound.Name() {
			t.Fatalf("term %d: %d posts, and then the call %v; want a commit first", term, n.posts, n.call)
		}
		answer(0, nil)
	}
	read(7)
	if n.posts != 1 {
		t.Errorf("%d posts after the commit, want 1", n.posts)
	}
}

func TestCopyForgetsErasedKey(t *testing.T) {
	at := func(key string) *messages.FeedProgress {
		return &messages.FeedProgress{Copy: &messages.FeedCopy{InBuckets: true, Key: key, Rows: 9}}
	}
	c := &messages.SubscriptionCursor{Feed: at("ann")}
	c.Feed.Copy.Bucket, c.Feed.Copy.Entry = "mail", []byte("ann@example.com")
	forgetCopied(c, "bob")
	if c.GetFeed().GetCopy().GetKey() != "ann" || !mayStoreErased(c, at("bob")) || mayStoreErased(c, at("cy")) {
		t.Errorf("after the erasure of another actor, the cursor is %v", c)
	}
	forgetCopied(c, "ann")
	if !proto.Equal(c.GetFeed(), at("")) {
		t.Errorf("after the erasure, the progress is %v", c.GetFeed())
	}
}

func TestFailureForgetsErasedKey(t *testing.T) {
	row := &messages.EventRow{Key: "ann"}
	forgetCopied(&messages.SubscriptionCursor{Failure: &messages.UndeliveredEvent{Event: &messages.OutboundEvent{Event: row}}}, "ann")
	if row.GetKey() != "" {
		t.Errorf("the failure still names %s", row.GetKey())
	}
}

func TestHalvingSplitsOnlyALoneTurn(t *testing.T) {
	// A plus is a change whose turn continues.
	for batch, want := range map[string]batchLimit{
		"....": {changes: 2}, ".++++.": {changes: 1}, "+++...": {changes: 4}, "+++.": {changes: 2, splitTurn: true}, ".": {},
	} {
		var changes []*messages.Change
		for _, c := range batch {
			changes = append(changes, &messages.Change{Continued: c == '+'})
		}
		var got batchLimit
		if ok := got.halve(changes); got != want || ok != (want.changes > 0) {
			t.Errorf("%s: got %+v, %v; want %+v", batch, got, ok, want)
		}
	}
}
