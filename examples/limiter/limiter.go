// Package limiter implements rate limits. Each actor is a token bucket.
package limiter

import (
	"math"
	"math/bits"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	pb "github.com/ringmaster/ringmaster/examples/limiter/limiterpb"
)

// The contract.
var (
	// Configure sets the limit. Tokens that were taken stay taken: a bucket that lacked two
	// tokens lacks two of the new burst.
	Configure = actors.NewCommand[*pb.ConfigureRequest, *pb.ConfigureReply]("limiter", "Configure")
	// Allow takes tokens if there are enough.
	Allow = actors.NewCommand[*pb.AllowRequest, *pb.AllowReply]("limiter", "Allow")
	// Limit returns the limit and the remaining tokens.
	Limit = actors.NewQuery[*pb.LimitRequest, *pb.LimitReply]("limiter", "Limit")
)

const (
	// The default limit.
	defaultRate, defaultBurst = 10, 10
	// With the lowest rate, one token in 17 minutes, and the largest burst, all times stay far
	// from overflow.
	rateMin, rateMax, burstMax = 1e-3, 1e6, 1_000_000
)

// Behavior is the behavior of limiters.
func Behavior() *actors.Behavior {
	return actors.Define("limiter", actors.On(Configure, configure), actors.On(Allow, allow), actors.Read(Limit, limit))
}

func configure(tx *actors.Tx[*pb.Limiter], m *pb.ConfigureRequest) (*pb.ConfigureReply, error) {
	// In this form, the condition also catches NaN.
	if rate := m.GetRate(); !(rate >= rateMin && rate <= rateMax) {
		return nil, actors.Reject("bad_rate", "%g tokens a second is not between %g and %g", rate, rateMin, rateMax)
	}
	if burst := m.GetBurst(); burst < 1 || burst > burstMax {
		return nil, actors.Reject("bad_burst", "%d tokens is not between 1 and %d", burst, burstMax)
	}
	before := bucketOf(tx.State)
	now := tx.Now()
	after := bucket{each: each(m.GetRate()), burst: m.GetBurst()}
	tx.State.Rate = m.GetRate()
	tx.State.Burst = m.GetBurst()
	if lacks := before.lacks(now); lacks > 0 {
		tx.State.Full = now.Add(min(before.convert(lacks, after.each), after.whole())).UnixNano()
	}
	return nil, nil
}

// allow does not change the state when it denies a request, so only the reply is replicated.
func allow(tx *actors.Tx[*pb.Limiter], m *pb.AllowRequest) (*pb.AllowReply, error) {
	b := bucketOf(tx.State)
	now := tx.Now()
	cost := max(1, m.GetCost())
	if cost > b.burst {
		return nil, actors.Reject("too_costly", "%d tokens are more than the burst of %d and never available at once", cost, b.burst)
	}
	lacks := b.lacks(now) + time.Duration(cost)*b.each
	if early := lacks - b.whole(); early > 0 {
		wait := (early + time.Millisecond - 1) / time.Millisecond
		return &pb.AllowReply{Remaining: b.remaining(now), RetryAfterMs: uint32(min(wait, math.MaxUint32))}, nil
	}
	b.full = now.Add(lacks)
	tx.State.Full = b.full.UnixNano()
	return &pb.AllowReply{Allowed: true, Remaining: b.remaining(now)}, nil
}

func limit(v actors.View[*pb.Limiter], _ *pb.LimitRequest) (*pb.LimitReply, error) {
	b := bucketOf(v.State)
	return &pb.LimitReply{Rate: b.rate, Burst: b.burst, Remaining: b.remaining(v.Now())}, nil
}

// bucket is a limiter's state for calculations. It counts tokens as the time that they take to
// refill, which avoids fractions.
type bucket struct {
	rate  float64
	each  time.Duration // to refill one token
	burst uint32
	full  time.Time
}

func bucketOf(l *pb.Limiter) bucket {
	b := bucket{rate: l.GetRate(), burst: l.GetBurst(), full: time.Unix(0, l.GetFull())}
	if b.burst == 0 {
		b.rate, b.burst = defaultRate, defaultBurst
	}
	b.each = each(b.rate)
	return b
}

func each(rate float64) time.Duration { return time.Duration(math.Ceil(float64(time.Second) / rate)) }

// whole is the time to refill an empty bucket.
func (b bucket) whole() time.Duration { return time.Duration(b.burst) * b.each }

// lacks is the time until the bucket is full.
func (b bucket) lacks(now time.Time) time.Duration { return max(0, b.full.Sub(now)) }

// convert returns the time that the missing tokens take at another rate.
func (b bucket) convert(lacks, each time.Duration) time.Duration {
	high, low := bits.Mul64(uint64(min(lacks, b.whole())), uint64(each))
	tokens, _ := bits.Div64(high, low, uint64(b.each))
	return time.Duration(tokens)
}

func (b bucket) remaining(now time.Time) uint32 {
	taken := (b.lacks(now) + b.each - 1) / b.each
	return b.burst - uint32(min(taken, time.Duration(b.burst)))
}
