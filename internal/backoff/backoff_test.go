package backoff

import (
	"math"
	"testing"
	"time"
)

func TestDelay(t *testing.T) {
	for _, c := range []struct {
		first, limit time.Duration
		n            int
		want         time.Duration
	}{
		{time.Second, time.Minute, -1, time.Second},
		{time.Second, time.Minute, 0, time.Second},
		{time.Second, time.Minute, 5, 32 * time.Second},
		{time.Second, time.Minute, 6, time.Minute},
		{time.Second, time.Minute, math.MaxInt, time.Minute},
		{time.Hour, time.Minute, 0, time.Minute},
		{0, time.Minute, 100, 0},
		{1, math.MaxInt64, 62, 1 << 62},
		{1, math.MaxInt64, 63, math.MaxInt64},
	} {
		if got := Delay(c.first, c.limit, c.n); got != c.want {
			t.Errorf("Delay(%v, %v, %d) = %v, want %v", c.first, c.limit, c.n, got, c.want)
		}
	}
}

// The types of eight bits are small enough to compare all arguments with arithmetic that cannot overflow.
func TestDelayNeverOverflows(t *testing.T) {
	checkAll[int8](t, math.MaxInt8)
	checkAll[uint8](t, math.MaxUint8)
}

func checkAll[T integer](t *testing.T, largest int) {
	t.Helper()
	for first := range largest + 1 {
		for limit := range largest + 1 {
			for n := range uint8(10) {
				got := Delay(T(first), T(limit), n)
				if want := T(min(first<<n, limit)); got != want {
					t.Fatalf("Delay[%T](%d, %d, %d) = %d, want %d", got, first, limit, n, got, want)
				}
			}
		}
	}
}
