package chaos

import (
	"fmt"
	"math/rand/v2"
	"sync/atomic"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/consistency"
)

// derived sends random requests to actors of any kind, and checks their histories against
// the kind's own handlers.
type derived struct {
	behavior *actors.Behavior
	methods  []*actors.Method
	pool     *actorPool
	// unique numbers unique texts; nil: texts are random.
	unique   *atomic.Int64
	verifier *verifier
}

func newDerived(b *bench, behavior *actors.Behavior) (*derived, error) {
	d := &derived{behavior: behavior, methods: publicMethods(behavior), verifier: b.verifier}
	d.pool = b.newActorPool(behavior.Kind(), func(s *subject) { b.verifier.queue <- s })
	if behavior.Kind() == "set" || behavior.Kind() == "list" {
		d.unique = new(atomic.Int64)
	}
	for _, m := range d.methods {
		if _, err := consistency.RandomMessage(rand.New(rand.NewPCG(1, 1)), m.Request); err != nil {
			return nil, err
		}
	}
	return d, nil
}

func (d *derived) step(c *caller, rng *rand.Rand) {
	s := d.pool.take(rng)
	defer d.pool.give(s)
	m := d.methods[rng.IntN(len(d.methods))]
	payload, err := consistency.RandomMessage(rng, m.Request)
	if err != nil {
		d.verifier.violate("%s: cannot create a random request: %v", m, err)
		return
	}
	if d.unique != nil && !m.Query {
		payload = d.element(m, d.unique.Add(1))
	}
	c.call(s, m, payload, true)
}

// element returns a request with a unique text.
func (d *derived) element(m *actors.Method, n int64) []byte {
	r := m.Request.New()
	if f := r.Descriptor().Fields().ByName("element"); f != nil {
		r.Set(f, protoreflect.ValueOfString(fmt.Sprintf("e%d", n)))
	}
	// It has only string fields.
	payload, _ := proto.Marshal(r.Interface())
	return payload
}

// finish runs all queries of the remaining actors, so that their final state is checked,
// too.
func (d *derived) finish(c *caller, _ time.Time) {
	rng := rand.New(rand.NewPCG(2, 2))
	for _, s := range d.pool.rest() {
		for _, m := range d.methods {
			if !m.Query {
				continue
			}
			if payload, err := consistency.RandomMessage(rng, m.Request); err == nil {
				if op := c.call(s, m, payload, true); op.Outcome != consistency.Acked {
					d.verifier.violate("%s does not answer %s after recovery: %s", s.id, m.Name, op.Outcome)
				}
			}
		}
		d.verifier.queue <- s
	}
}
