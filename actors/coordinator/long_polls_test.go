package coordinator

import (
	"testing"

	"github.com/ringmaster/ringmaster/messages"
)

func poll(id uint64) *messages.Call {
	return &messages.Call{Id: id, Query: true, Follow: &messages.Follow{Digest: []byte("a"), WaitMs: 20_000}}
}

func TestPollsLeaveRoomForOtherRequests(t *testing.T) {
	for _, master := range []string{"", "n1", "n2"} {
		w := newWorld(t, Limits{MaxHeld: 1, MaxInFlight: 1}, nil)
		w.startReplica()
		w.master(master, 1)
		for id := range uint64(3) {
			w.call(poll(id + 1))
		}
		w.call(&messages.Call{Id: 4})
		if len(w.answers) > 0 {
			t.Errorf("master %q: got %v, want no refusal", master, w.answers)
		}
		w.call(&messages.Call{Id: 5})
		if got := w.answers[5]; len(got) != 1 || got[0].GetCode() != messages.Code_CODE_OVERLOADED {
			t.Errorf("master %q: the second command got %v, want a refusal", master, got)
		}
	}
}

func TestPollWaitsOnlyInItsFirstAttempt(t *testing.T) {
	w := newWorld(t, Limits{}, nil)
	w.master("n2", 1)
	r := w.call(poll(1))
	w.tick(int(20e9 / testTick))
	if r.Trail.Attempt != 1 || r.Answered() {
		t.Fatalf("%d attempts and the answers %v during the wait", r.Trail.Attempt, w.answers)
	}
	w.master("n3", 2)
	if r.Trail.Attempt != 2 || r.Call.GetFollow().GetWaitMs() != 0 || len(r.Call.GetFollow().GetDigest()) == 0 {
		t.Errorf("attempt %d has %v, want the second one without a wait", r.Trail.Attempt, r.Call.GetFollow())
	}
	stale := poll(2)
	stale.MaxLagMs = 1
	w.call(stale)
	if len(w.answers[2]) != 1 || w.answers[2][0].GetCode() != messages.Code_CODE_INVALID {
		t.Errorf("a stale poll got %v", w.answers[2])
	}
}
