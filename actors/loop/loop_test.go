package loop

import (
	"math/rand/v2"
	"slices"
	"testing"
)

func TestHooksRunOncePerPass(t *testing.T) {
	l := New()
	var order []string
	l.AtPassEnd(func() { order = append(order, "end") })
	l.Schedule(func() {
		order = append(order, "a")
		l.Schedule(func() { order = append(order, "c") })
	})
	l.Schedule(func() { order = append(order, "b") })
	l.Drain(nil)
	if want := []string{"a", "b", "c", "end"}; !slices.Equal(order, want) {
		t.Errorf("order %v, want %v", order, want)
	}
}

func TestPickedOrderRepeats(t *testing.T) {
	run := func(seed uint64) []int {
		l := New()
		rng := rand.New(rand.NewPCG(seed, 0))
		var order []int
		for i := range 50 {
			l.Schedule(func() { order = append(order, i) })
		}
		l.Drain(rng.IntN)
		return order
	}
	if !slices.Equal(run(1), run(1)) {
		t.Error("the same seed gave two orders")
	}
	if slices.Equal(run(1), run(2)) {
		t.Error("two seeds gave the same order")
	}
	got := run(3)
	slices.Sort(got)
	for i, v := range got {
		if i != v {
			t.Fatalf("ran %v, want each exactly once", got)
		}
	}
}

// A handler that blocks keeps only its own goroutine.
func TestHandOff(t *testing.T) {
	l := New()
	entered := make(chan struct{})
	leave := make(chan struct{})
	left := make(chan bool)
	l.Schedule(func() {
		stay := l.EnterUser()
		close(entered)
		<-leave
		left <- l.LeaveUser(stay)
	})
	first := make(chan bool)
	second := make(chan bool)
	go func() { first <- l.Run() }()
	<-entered
	other := make(chan struct{})
	l.Schedule(func() { close(other) })
	if !l.HandOff(l.Visit()) {
		t.Fatal("the blocked loop could not be handed off")
	}
	go func() { second <- l.Run() }()
	<-other
	close(leave)
	if <-left {
		t.Error("the blocked handler still owns the loop")
	}
	if <-first {
		t.Error("the first goroutine reported a closed loop")
	}
	l.Close()
	if !<-second {
		t.Error("the second goroutine did not report the close")
	}
	if l.HandOff(l.Visit()) {
		t.Error("a loop without user code was handed off")
	}
}

// The engine has priority after Urge, and after each handler that blocked the loop.
func TestEngineHasPriority(t *testing.T) {
	l := New()
	var order []string
	note := func(what string) func() { return func() { order = append(order, what) } }
	l.AtPassEnd(note("end"))
	l.User().Schedule(note("user 1"))
	l.User().Schedule(note("user 2"))
	l.Schedule(func() {
		note("engine 1")()
		l.Schedule(note("engine 2"))
	})
	l.Urge()
	l.Drain(nil)
	if want := []string{"engine 1", "engine 2", "end", "user 1", "user 2", "end"}; !slices.Equal(order, want) {
		t.Errorf("order %v, want %v", order, want)
	}

	order = nil
	entered := make(chan struct{})
	leave := make(chan struct{})
	left := make(chan struct{})
	l.User().Schedule(func() {
		stay := l.EnterUser()
		close(entered)
		<-leave
		l.LeaveUser(stay)
		close(left)
	})
	l.User().Schedule(note("user"))
	l.Schedule(note("engine"))
	go l.Run()
	<-entered
	if !l.HandOff(l.Visit()) {
		t.Fatal("the loop could not be handed off")
	}
	l.Drain(nil)
	close(leave)
	<-left
	if want := []string{"engine", "end", "user", "end"}; !slices.Equal(order, want) {
		t.Errorf("order after a hand-off %v, want %v", order, want)
	}
}

// The first loop of a node must not wait for a handler that blocks another loop.
func TestExclusiveRunsBesideUserCode(t *testing.T) {
	l := New()
	entered := make(chan struct{})
	leave := make(chan struct{})
	done := make(chan bool)
	var order []string
	l.Schedule(func() {
		order = append(order, "engine")
		stay := l.EnterUser()
		close(entered)
		<-leave
		l.LeaveUser(stay)
		order = append(order, "engine again")
		l.Close()
	})
	go func() { done <- l.Run() }()
	<-entered
	l.Exclusive(func() {
		close(leave)
		order = append(order, "exclusive")
	})
	<-done
	if want := []string{"engine", "exclusive", "engine again"}; !slices.Equal(order, want) {
		t.Errorf("the order is %q, want %q", order, want)
	}
}

// A mailbox recovers from a panic, and then returns without a call of LeaveUser.
func TestLoopSurvivesAnUnfinishedVisit(t *testing.T) {
	l := New()
	ran := false
	l.Schedule(func() { l.EnterUser() })
	l.Schedule(func() { ran = true })
	l.Drain(nil)
	if !ran || l.Visit() != 0 {
		t.Errorf("the next mailbox ran: %v; the visit is %d", ran, l.Visit())
	}
}

// On a slow node, a tick arrives during each mailbox, and the engine always has work.
func TestSlowEngineStarvesNeitherHooksNorHandlers(t *testing.T) {
	l := New()
	order := ""
	l.AtPassEnd(func() { order += " " })
	var engine func()
	engine = func() {
		order += "e"
		l.Schedule(engine)
		l.Urge()
	}
	l.Schedule(engine)
	for range 10 {
		l.User().Schedule(func() {
			order += "u"
			l.Urge()
		})
	}
	for range 4 {
		l.Step(nil)
	}
	if want := "eeee uuuu eeee uuuu "; order != want {
		t.Errorf("order %.50q, want %q", order, want)
	}
}
