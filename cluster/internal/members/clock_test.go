package members

import (
	"testing"
	"time"
)

func TestSkewedClock(t *testing.T) {
	now := int64(1_000_000_000)
	c := NewSkewedClock(func() int64 { return now }, -time.Second, 500_000)
	for _, step := range []struct{ pass, want int64 }{{0, 0}, {1000, 1500}, {1000, 3000}} {
		now += step.pass
		if c.Now() != step.want {
			t.Errorf("at %d the clock reads %d; want %d", now, c.Now(), step.want)
		}
	}
	c.Set(0, 0)
	if c.Now() != now {
		t.Errorf("without skew the clock reads %d at %d", c.Now(), now)
	}
}
