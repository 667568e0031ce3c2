// Package backoff computes exponential delays, in any integer unit such as ticks or time.Duration.
//
// The package adds no jitter. Each caller draws its own, because the engine must use its injected source of randomness.
package backoff

type integer interface {
	~int | ~int8 | ~int16 | ~int32 | ~int64 | ~uint | ~uint8 | ~uint16 | ~uint32 | ~uint64
}

// Delay returns first, doubled n times, but at most limit. The result cannot overflow, however large n is.
// A negative n counts as 0. first must not be negative.
func Delay[T, N integer](first, limit T, n N) T {
	n = max(n, 0)
	if first > limit>>n {
		return limit
	}
	return first << n
}
