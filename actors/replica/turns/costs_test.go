package turns

import (
	"testing"
	"time"
)

func TestCostOfAMethod(t *testing.T) {
	const fast, slow = int64(3 * time.Microsecond), int64(2 * time.Millisecond)
	for _, test := range []struct {
		name  string
		times func(c *Cost)
		slow  bool
	}{
		{"never ran", func(*Cost) {}, true},
		{"fast", func(c *Cost) { repeat(c, 1, fast) }, false},
		{"slow", func(c *Cost) { repeat(c, 1, slow) }, true},
		{"one outlier", func(c *Cost) { repeat(c, 100, fast); c.add(slow); repeat(c, 3, fast) }, false},
		{"often slow", func(c *Cost) {
			for range 50 {
				repeat(c, 7, fast)
				c.add(slow)
			}
		}, true},
		{"always a little slow", func(c *Cost) { repeat(c, 100, 2*slowTurn) }, true},
		{"fast, but often with cold caches", func(c *Cost) {
			for range 50 {
				repeat(c, 7, slowTurn/2)
				c.add(2 * slowTurn)
			}
		}, false},
		{"blocked the loop", func(c *Cost) { repeat(c, 100, fast); c.block() }, true},
		{"fast again", func(c *Cost) { repeat(c, 100, slow); repeat(c, 300, fast) }, false},
	} {
		c := &Cost{}
		test.times(c)
		if c.slow() != test.slow {
			t.Errorf("%s: slow is %v", test.name, c.slow())
		}
	}
}

func repeat(c *Cost, n int, took int64) {
	for range n {
		c.add(took)
	}
}
