package protocol

import (
	"encoding/hex"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/messages"
)

func value(payload string) *messages.Reply {
	return &messages.Reply{Code: messages.Code_CODE_OK, Payload: []byte(payload)}
}

func rejection(code, message string) *messages.Reply {
	return &messages.Reply{Code: messages.Code_CODE_REJECTED, Rejection: &messages.Rejection{Code: code, Message: message}}
}

func TestDigestsTellValuesApart(t *testing.T) {
	seen := map[string]*messages.Reply{}
	for _, r := range []*messages.Reply{
		value(""), value("ab"), rejection("", ""), rejection("a", "b"), rejection("ab", ""), rejection("", "ab"),
	} {
		if other := seen[string(LiveDigest(r))]; other != nil {
			t.Errorf("%v and %v have the same digest", r, other)
		}
		seen[string(LiveDigest(r))] = r
	}
	want := "9942db029420c8b237259bc54071ebff"
	if got := hex.EncodeToString(LiveDigest(value("ab"))); got != want {
		t.Errorf("the digest is %s; released nodes compute %s", got, want)
	}
}

func TestCursorComparesRepliesOfEarlierReleases(t *testing.T) {
	var c LiveCursor
	if !c.Advance(value("a")) || c.Advance(value("a")) || !c.Ignored {
		t.Fatalf("want one change and a pause, got %+v", c)
	}
	if c.Advance(&messages.Reply{Code: messages.Code_CODE_OK, Digest: LiveDigest(value("a")), Unchanged: true, Index: 7}) || c.Ignored {
		t.Fatalf("want no change and no pause, got %+v", c)
	}
	call := &messages.Call{}
	c.Prepare(call, time.Hour)
	if call.GetMinIndex() != 7 || LiveWait(call) != LiveWaitMax {
		t.Errorf("the next poll is %v", call)
	}
}

func TestReadingTheCallerChangesTheDigestButNotTheValue(t *testing.T) {
	shared := value("a")
	private := value("a")
	private.DependsOnCaller = true
	shared.Digest = LiveDigest(shared)
	private.Digest = LiveDigest(private)
	var c LiveCursor
	if !c.Advance(shared) || c.Advance(private) {
		t.Error("want one change")
	}
	if string(c.Digest) == string(shared.Digest) {
		t.Error("a master would keep a shared poll whose value now depends on the caller")
	}
}
