package dispatch

import (
	"context"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/messages"
)

const limit = 8 << 20

// bed is a queue in front of an engine that answers when the test says so.
type bed struct {
	*AdmissionQueue
	lock    sync.Mutex
	started []*messages.Call
	open    []func(*messages.Reply)
	replies map[messages.Code][]*messages.Reply
	calls   uint64
}

func newBed() *bed {
	b := &bed{replies: map[messages.Code][]*messages.Reply{}}
	b.AdmissionQueue = NewAdmissionQueue(func(c *messages.Call, done func(*messages.Reply)) {
		b.lock.Lock()
		defer b.lock.Unlock()
		b.started = append(b.started, c)
		b.open = append(b.open, done)
	}, func() int { return limit })
	return b
}

func (b *bed) call(kind, key string, size int) {
	b.calls++
	c := &messages.Call{Id: b.calls, Kind: kind, Key: key, Method: "M", Payload: make([]byte, size), TimeoutMs: 4000}
	b.Submit(c, func(r *messages.Reply) {
		b.lock.Lock()
		defer b.lock.Unlock()
		b.replies[r.GetCode()] = append(b.replies[r.GetCode()], r)
	})
}

// answerAll answers until nothing runs, and returns the most calls that ran at a time.
func (b *bed) answerAll(size int) (most int) {
	for synctest.Wait(); len(b.open) > 0; synctest.Wait() {
		open := b.open
		b.open, most = nil, max(most, len(open))
		for _, done := range open {
			done(&messages.Reply{Code: messages.Code_CODE_OK, Payload: make([]byte, size)})
		}
	}
	return most
}

func (b *bed) expect(t *testing.T, ok, overloaded int) {
	t.Helper()
	got, want := [2]int{len(b.replies[messages.Code_CODE_OK]), len(b.replies[messages.Code_CODE_OVERLOADED])}, [2]int{ok, overloaded}
	if got != want {
		t.Errorf("answered and rejected: got %v, want %v", got, want)
	}
	if running, waiting := b.Bytes(); running != 0 || waiting != 0 {
		t.Errorf("%d bytes still run, and %d wait", running, waiting)
	}
}

func TestCallsToOneActorWaitInOrder(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newBed()
		for i := range 20 {
			b.call("k", "a", i%2*(1<<20))
		}
		time.Sleep(time.Second)
		if most := b.answerAll(0); most != 8 {
			t.Errorf("%d calls ran at a time, want the 8 that fill half of the limit", most)
		}
		if !slices.IsSortedFunc(b.started, func(a, b *messages.Call) int { return int(a.GetId()) - int(b.GetId()) }) {
			t.Error("calls overtook each other")
		}
		if left := b.started[19].GetTimeoutMs(); left != 3000 {
			t.Errorf("after a wait of 1 s, %d of 4000 ms are left", left)
		}
		b.expect(t, 20, 0)
	})
}

func TestLargeRepliesSlowSmallRequestsDown(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newBed()
		b.call("k", "first", 0)
		b.answerAll(1 << 20)
		for i := range 100 {
			b.call("k", strconv.Itoa(i), 0)
		}
		if most := b.answerAll(1 << 20); most != 8 {
			t.Errorf("%d calls with replies of 1 MiB ran at a time", most)
		}
		b.expect(t, 101, 0)
	})
}

func TestFullQueueRejectsOnlyLargeCalls(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newBed()
		for i := range 30 {
			b.call("k", strconv.Itoa(i), 1<<20)
		}
		synctest.Wait()
		if len(b.started) != 8 || !b.Crowded() {
			t.Errorf("%d calls run; crowded: %v", len(b.started), b.Crowded())
		}
		b.call(actors.SubscriptionKind, "0", 1<<20)
		for i := range 100 {
			b.call("k", "small"+strconv.Itoa(i), 10)
		}
		if len(b.started) < 9+40 || b.started[8].GetKind() != actors.SubscriptionKind {
			t.Errorf("only %d calls run", len(b.started))
		}
		rejected := b.replies[messages.Code_CODE_OVERLOADED]
		if len(rejected) < 6 || !strings.Contains(rejected[0].GetMessage(), "--memory") {
			t.Errorf("rejected: %v", rejected)
		}
		b.answerAll(0)
	})
}

func TestWaitingCallsExpireWithoutRunning(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newBed()
		for range 6 {
			b.call("k", "a", 1<<20)
		}
		time.Sleep(3*time.Second + checkInterval)
		b.answerAll(0)
		b.expect(t, 4, 2)
	})
}

// reserve returns the reservation of a body of which some bytes have arrived, and how long it has waited.
func reserve(t *testing.T, u *Uploads, user string, size, arrived int) (*Upload, time.Duration) {
	begin := time.Now()
	upload, err := u.Reserve(t.Context(), user, int64(size))
	if err != nil {
		t.Error(err)
		return nil, 0
	}
	upload.Arrived(arrived)
	return upload, time.Since(begin)
}

func TestUploadsTakeTurns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		u := NewUploads(limit)
		first, _ := reserve(t, u, "", 2*limit, 2*limit)
		first.Release()
		slow, waited := reserve(t, u, "", 2*limit, 2*limit)
		if waited != 0 {
			t.Errorf("waited %v for free memory", waited)
		}
		last, waited := reserve(t, u, "", 2*limit, 2*limit)
		if waited != lease {
			t.Errorf("waited %v for a slow request", waited)
		}
		slow.Release()
		ctx, cancel := context.WithTimeout(t.Context(), lease/2)
		defer cancel()
		if _, err := u.Reserve(ctx, "", 1); err == nil {
			t.Error("an expired reservation was released twice")
		}
		last.Release()
		if u.used != 0 || len(u.waiting) != 0 {
			t.Errorf("%d bytes are reserved, and %d uploads wait", u.used, len(u.waiting))
		}
	})
}

func TestStalledUploadsKeepOnlyWhatHasArrived(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		u := NewUploads(limit)
		stalled, _ := reserve(t, u, "", limit, SmallBody)
		other, waited := reserve(t, u, "", limit/4, limit/4)
		if waited != advance {
			t.Errorf("waited %v for a stalled sender", waited)
		}
		other.Release()
		stalled.Arrived(limit)
		if _, waited := reserve(t, u, "", 1, 1); waited != lease-advance {
			t.Errorf("waited %v for a sender that has continued", waited)
		}
	})
}

func TestOneUserCannotTakeAllUploads(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		u := NewUploads(limit)
		var uploads sync.WaitGroup
		for range 100 {
			uploads.Go(func() { reserve(t, u, "greedy", 1<<20, 1<<20) })
		}
		synctest.Wait()
		for _, user := range []string{"", "modest"} {
			if _, waited := reserve(t, u, user, 1<<20, 1<<20); waited != 0 {
				t.Errorf("%q waited %v", user, waited)
			}
		}
		uploads.Wait()
		time.Sleep(2 * lease)
		synctest.Wait()
		if u.used != 0 || len(u.byUser) != 0 {
			t.Errorf("%d bytes are reserved, of users %v", u.used, u.byUser)
		}
	})
}

func TestStalledResponsesAreDroppedOnlyIfMemoryIsShort(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newBed()
		stalled := b.Responses.Begin(UnreadShare*limit/2, func() {})
		time.Sleep(time.Minute)
		if !stalled.Progress() {
			t.Fatal("a response was dropped although memory is free")
		}
		slow := b.Responses.Begin(UnreadShare*limit/2, func() { t.Error("a response that makes progress was dropped") })
		b.call("k", "small", 10)
		b.answerAll(0)
		b.call("k", "large", 1<<20)
		time.Sleep(stalledAfter / 2)
		slow.Progress()
		b.answerAll(0)
		b.lock.Lock() // the queue starts the large call later, on its own goroutine
		if len(b.started) != 1 {
			t.Errorf("%d calls have started, want only the small one", len(b.started))
		}
		b.lock.Unlock()
		time.Sleep(stalledAfter/2 + 2*checkInterval)
		b.answerAll(0)
		b.expect(t, 2, 0)
		if stalled.Progress() || b.Responses.dropped.Load() != 1 {
			t.Errorf("%d responses were dropped, want the stalled one", b.Responses.dropped.Load())
		}
		stalled.End()
		slow.End()
		if left := b.Responses.bytes.Load(); left != 0 {
			t.Errorf("%d bytes are left", left)
		}
	})
}
