package tpcc

import "math/bits"

const (
	// Warehouses is the number of warehouses.
	Warehouses = 4
	// Terminals is the number of concurrent callers: one for each district.
	Terminals = Warehouses * districts
	// Shrink divides the specification's numbers of items and customers.
	Shrink = 10

	// districts and items are counted per warehouse, and customers and lastNames per district. All are numbered from 1.
	districts = 10
	items     = 100_000 / Shrink
	customers = 3000 / Shrink
	lastNames = customers / 3

	carriers           = 10
	linesMin, linesMax = 5, 15
)

// dice returns a random number from 0 to n-1. Handlers pass their turn's generator, and terminals the global one.
type dice func(n int) int

func (roll dice) between(low, high int) int { return low + roll(high-low+1) }

func (roll dice) chance(percent int) bool { return roll(100) < percent }

// skewed is the specification's NURand from 1 to n, with A = span-1 and C = 7.
func (roll dice) skewed(span, n int) int { return ((roll(span)|roll.between(1, n))+7)%n + 1 }

func (roll dice) item() int     { return roll.skewed(shrunk(8192), items) }
func (roll dice) customer() int { return roll.skewed(shrunk(1024), customers) }
func (roll dice) lastName() int { return roll.skewed(256, lastNames) }

// shrunk reduces a span of NURand with its table, so that the skew stays similar. The result is still a power of two.
func shrunk(span int) int { return span >> (bits.Len(Shrink) - 1) }
