package transport

import (
	"fmt"
	"testing"
	"time"

	"github.com/ringmaster/ringmaster/messages"
)

// With many links, a silent peer is noticed after a check. The next regular ping would be due long after the test's deadline.
func TestCheckWakesARestingLink(t *testing.T) {
	b := newBook()
	a := startNode(t, b, "a", impatient)
	far := startNode(t, b, "far", impatient)
	p := startProxy(t, far.Addr().String(), 0)
	b.set("far", p.listener.Addr().String())
	a.linked.Add(int64(restMax / restPerLink))
	a.send("far", "inbox", &messages.TableRequest{})
	a.wantNotice(t, "far", true)
	until(t, "a measured round trip", func() bool { return a.RoundTrip("far") > 0 })
	p.setCut(true)
	a.Check("far")
	a.wantNotice(t, "far", false)
}

func TestRestingLinksShareTwoPingsASecond(t *testing.T) {
	l := &lane{t: &Transport{}, kind: Fast}
	for links, want := range map[int64]time.Duration{2: 0, watchedLinks: 0, 50: 25 * time.Second, 1000: restMax} {
		t.Run(fmt.Sprint(links), func(t *testing.T) {
			l.t.linked.Store(links)
			if got := l.restInterval(&pinger{mayRest: true}); got != want {
				t.Errorf("the links rest for %v, want %v", got, want)
			}
			if got := l.restInterval(&pinger{}); got != 0 {
				t.Errorf("the link to an earlier release rests for %v", got)
			}
		})
	}
}

func TestRoundTripIgnoresQueuesAndFollowsRoutes(t *testing.T) {
	var r roundTrip
	start := time.Now()
	for _, step := range []struct{ at, measured, want time.Duration }{
		{0, 30, 30},
		{time.Second, 500, 30},
		{2 * time.Second, 20, 20},
		{roundTripMemory, 80, 20},
		{2 * roundTripMemory, 90, 80},
	} {
		r.add(step.measured, start.Add(step.at))
		if got := time.Duration(r.value.Load()); got != step.want {
			t.Errorf("after %v: %v, want %v", step.at, got, step.want)
		}
	}
}
