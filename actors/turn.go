package actors

import (
	"fmt"
	"math/rand/v2"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/internal/protocol"
	"github.com/ringmaster/ringmaster/messages"
)

// Tx is a handler's access to its turn: the state, and the effects that commit with it. It is
// valid until the handler returns; then State is nil, and the methods panic. Only the handler's
// goroutine may use it.
type Tx[S proto.Message] struct {
	// State is the actor's state. The handler changes it in place, or assigns another message.
	// It is never nil at the start.
	State S

	turn
}

// View is a query handler's access to its actor. It is valid until the handler returns.
type View[S proto.Message] struct {
	// State is the actor's state. The handler must not change it.
	State S

	actor ActorID
	now   time.Time
	read  *bucketReader
}

func (v View[S]) bucketReader() *bucketReader { return v.read }

// Actor is the actor that the query reads.
func (v View[S]) Actor() ActorID { return v.actor }

// Now is the time of the query, in UTC. It is the partition's time, as known to the answering node. A
// live query that calls Now also runs about every 20 seconds, even if the actor does not change.
func (v View[S]) Now() time.Time {
	if v.read != nil && !v.read.ended {
		v.read.timeRead = true
	}
	return wallTime(v.now)
}

// turn is the part of a Tx that does not depend on the state's type.
type turn struct {
	actor ActorID
	now   time.Time
	seed  uint64
	// rand is created on first use.
	rand       *rand.Rand
	ended      bool
	activation *Activation
	// from is the actor that sent the command, and fired the timer that is due, if any.
	from  ActorID
	fired *messages.Fired
	// effects is nil until the handler requests an effect.
	effects *pendingEffects
	read    bucketReader
	// correlation is the CorrelationID of the send that this turn handles.
	correlation string
	// task and failure come from Input.Task and Input.Failure.
	task    *TaskInfo
	failure *messages.Rejection
	// atomic comes from Input.Atomic.
	atomic *messages.AtomicSend
}

func (t *turn) inTurn() *turn { return t }

func (t *turn) bucketReader() *bucketReader {
	t.read.activation, t.read.turn = t.activation, t
	return &t.read
}

// inTurn returns the turn for a token's method.
func inTurn(tx Turn, method string) *turn {
	if tx == nil {
		panic(fmt.Sprintf("actors: %s needs the Tx of a turn, and got nil", method))
	}
	t := tx.inTurn()
	t.check(method)
	return t
}

// Actor is the actor whose turn it is.
func (t *turn) Actor() ActorID {
	t.check("Actor")
	return t.actor
}

// Now is the time of the turn, in UTC. It is constant during a turn, never goes back from one
// turn of an actor to the next, and is recorded with the effects. Timers use the same clock.
func (t *turn) Now() time.Time {
	t.check("Now")
	return wallTime(t.now)
}

// Rand is the turn's source of random numbers, seeded by the engine. Do not use it for secrets.
func (t *turn) Rand() *rand.Rand {
	t.check("Rand")
	if t.rand == nil {
		t.rand = rand.New(rand.NewPCG(t.seed, randStream))
	}
	return t.rand
}

// randStream separates the random numbers of turns from others with the same seed.
const randStream = 0x7475726e // "turn"

func (t *turn) check(method string) {
	switch {
	case t.activation == nil:
		panic(fmt.Sprintf("actors: Tx.%s was called on a Tx that did not come from the engine; in tests, use actorstest", method))
	case t.ended:
		panic(fmt.Sprintf("actors: Tx.%s was called after the turn on %s had ended; a handler must not keep its Tx", method, t.actor))
	}
}

// end closes the Tx.
func (tx *Tx[S]) end() {
	var none S
	tx.State = none
	tx.ended, tx.read.ended = true, true
}

// abort is the panic that ends a handler after an impossible effect or a failed read. The turn
// recovers it.
type abort struct{ err error }

// Error is visible only to a handler that recovers from the panic.
func (a abort) Error() string { return "actors: the turn has failed: " + a.err.Error() }

func (a abort) Unwrap() error { return a.err }

// fail ends the handler and fails the turn, even if the handler recovers.
func (t *turn) fail(format string, args ...any) {
	p := t.pending()
	if p.err == nil {
		p.err = fmt.Errorf(format, args...)
	}
	panic(abort{p.err})
}

// misuse is fail for an effect that is invalid with any data. Simulations and chaos runs report it as a bug.
func (t *turn) misuse(format string, args ...any) {
	t.fail("%w", protocol.MisuseError(fmt.Sprintf(format, args...)))
}

// refuse is fail with an error of the engine, which the caller gets with its code.
func (t *turn) refuse(e *Error) {
	if p := t.pending(); p.err == nil {
		p.err, p.refused = e, e
	}
	panic(abort{e})
}

// failed reports whether fail or refuse was called.
func (t *turn) failed() bool { return t.effects != nil && t.effects.err != nil }

// wallTime removes the monotonic clock and the node's time zone, which must not influence a
// result.
func wallTime(t time.Time) time.Time { return t.Round(0).UTC() }
