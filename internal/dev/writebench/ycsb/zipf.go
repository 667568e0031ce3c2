package ycsb

import (
	"math"
	"math/rand/v2"
)

// theta is the exponent of all distributions. rand.Zipf and pgbench need one above 1.
const theta = 0.99

// zipf draws ranks below n by the method of Gray, Sundaresan, Englert, Baclawski and Weinberger (1994).
type zipf struct {
	// zeta is the sum of all weights, and firstTwo that of the ranks 0 and 1.
	n, zeta, firstTwo, eta float64
}

var (
	// popular is scrambled over the records. As in YCSB, its ranks are far more than those, so that the hottest record gets the same
	// share at any size. The sum of their weights is too long to compute here.
	popular = newZipf(1e10, 26.469)
	// recent counts back from the newest record.
	recent = newZipf(Records, sumOfWeights(Records))
)

func newZipf(n, zeta float64) zipf {
	firstTwo := sumOfWeights(2)
	return zipf{n: n, zeta: zeta, firstTwo: firstTwo, eta: (1 - math.Pow(2/n, 1-theta)) / (1 - firstTwo/zeta)}
}

func sumOfWeights(n int) (sum float64) {
	for rank := range n {
		sum += math.Pow(float64(rank+1), -theta)
	}
	return sum
}

func (z zipf) draw() int64 {
	switch u := rand.Float64(); {
	case u*z.zeta < 1:
		return 0
	case u*z.zeta < z.firstTwo:
		return 1
	default:
		return int64(z.n * math.Pow(z.eta*u-z.eta+1, 1/(1-theta)))
	}
}
