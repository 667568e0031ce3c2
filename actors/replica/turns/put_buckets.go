package turns

import "github.com/ringmaster/ringmaster/actors"

// maskable are buckets that can show a placeholder for each damaged entry.
type maskable interface {
	actors.Buckets
	Names(limit int) ([]string, error)
	Masked() actors.Buckets
}

// putBuckets lets a put and its comparison see damaged entries as changed entries, so that a restore of the
// actor replaces them. Handlers get an error for such entries.
type putBuckets struct {
	maskable
	// masks is set during those turns.
	masks bool
}

// wrap returns the buckets for an activation.
func (p *putBuckets) wrap(b actors.Buckets) actors.Buckets {
	m, ok := b.(maskable)
	if !ok {
		return b
	}
	p.maskable = m
	return p
}

// Scan implements actors.Buckets.
func (p *putBuckets) Scan(bucket string, from, to []byte, reverse bool, visit func(key, value []byte) bool) error {
	if p.masks {
		return p.Masked().Scan(bucket, from, to, reverse, visit)
	}
	return p.maskable.Scan(bucket, from, to, reverse, visit)
}
