package load

import (
	"math"
	"math/rand/v2"
	"strconv"
)

// Accounts chooses the accounts of transfers.
type Accounts struct {
	Count int
	// Receivers is the number of accounts that get all transfers, and send none. 0: all accounts do both.
	Receivers int
	// Tags is the number of tags that the accounts share. A transfer stays within one. Receivers allows at most one.
	Tags int
	// Skew is the exponent of Zipf's law, which the choice follows approximately. 0: all accounts are equally likely.
	Skew float64
}

// Key returns the key of an account.
func (a Accounts) Key(account int) string {
	if a.Tags == 0 {
		return strconv.Itoa(account)
	}
	return "{t" + strconv.Itoa(account%a.Tags) + "}" + strconv.Itoa(account)
}

// Transfer returns two different random accounts.
func (a Accounts) Transfer() (from, to int) {
	if a.Receivers > 0 {
		return a.Receivers + a.draw(a.Count-a.Receivers), a.draw(a.Receivers)
	}
	from = a.draw(a.Count)
	tags := max(a.Tags, 1)
	tag := from % tags
	others := (a.Count - tag - 1) / tags
	to = tag + tags*a.draw(others)
	if to >= from {
		to += tags
	}
	return from, to
}

// draw returns a number below n. It inverts the distribution of a power law, because rand.Zipf needs an exponent above 1.
func (a Accounts) draw(n int) int {
	end := float64(n + 1)
	var x float64
	switch power := 1 - a.Skew; power {
	case 1:
		return rand.IntN(n)
	case 0:
		x = math.Pow(end, rand.Float64())
	default:
		x = math.Pow(1+rand.Float64()*(math.Pow(end, power)-1), 1/power)
	}
	return min(max(int(x), 1), n) - 1
}
