package runner

import (
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/actors/loop"
)

// patience limits how long a test waits for an event.
const patience = 20 * time.Second

func await[T any](t testing.TB, what string, c <-chan T) T {
	t.Helper()
	select {
	case v := <-c:
		return v
	case <-time.After(patience):
		t.Fatalf("%s: nothing happened within %v", what, patience)
		panic("not reached")
	}
}

func TestBlockingHandlerLosesTheLoop(t *testing.T) {
	l := loop.New()
	ticks := make(chan struct{}, 1000)
	stuck := make(chan string, 10)
	r := Start(Config{
		Loops:    []*loop.Loop{l},
		Interval: time.Millisecond,
		Tick: func() {
			select {
			case ticks <- struct{}{}:
			default:
			}
		},
		Blocked: func(handler string) { stuck <- handler },
	})
	await(t, "the first tick", ticks)

	release := make(chan struct{})
	owned := make(chan bool, 1)
	l.Schedule(func() {
		stay := l.EnterUserAs(&loop.Guest{Name: func() string { return "Wait of counter/alice" }, Blocks: func() {}})
		<-release
		owned <- l.LeaveUser(stay)
	})
	if got := await(t, "the watchdog", stuck); got != "Wait of counter/alice" {
		t.Errorf("the watchdog names the handler %q", got)
	}
	other := make(chan struct{})
	l.Schedule(func() { close(other) })
	await(t, "another actor while the first one is stuck", other)
	close(release)
	if await(t, "the end of the handler", owned) {
		t.Errorf("the handler's goroutine still has the loop")
	}
	again := make(chan struct{})
	l.Schedule(func() { close(again) })
	await(t, "an actor after the handler returned", again)
	r.Close(patience)
	await(t, "the end of the loop", r.loops[0].ended)
}

func TestCloseDoesNotWaitForAStuckHandler(t *testing.T) {
	l := loop.New()
	r := Start(Config{Loops: []*loop.Loop{l}, Interval: time.Hour, Tick: func() {}, Blocked: func(string) {}})
	entered := make(chan struct{})
	release := make(chan struct{})
	l.Schedule(func() {
		stay := l.EnterUser()
		close(entered)
		<-release
		l.LeaveUser(stay)
	})
	await(t, "the handler", entered)
	r.Close(time.Millisecond)
	select {
	case <-r.loops[0].ended:
		t.Error("the loop ended under the handler")
	default:
	}
	close(release)
	await(t, "the end of the loop", r.loops[0].ended)
}

// TestTicksComeTogether checks that ticks are combined only while the node is idle.
func TestTicksComeTogether(t *testing.T) {
	const long = 1_000_000 // far longer than any test
	ticks := make(chan struct{}, 100)
	together := make(chan int, 2)
	awake := make(chan struct{})
	together <- 3
	together <- long
	r := Start(Config{
		Loops: []*loop.Loop{loop.New()}, Interval: time.Millisecond, Awake: awake, Blocked: func(string) {},
		Tick: func() { ticks <- struct{}{} },
		TicksTogether: func() int {
			select {
			case n := <-together:
				return n
			default:
				return 1
			}
		},
	})
	for range 1 + 3 {
		await(t, "the ticks before the long pause", ticks)
	}
	awake <- struct{}{}
	await(t, "a tick after the pause", ticks)
	r.Close(patience)
}
