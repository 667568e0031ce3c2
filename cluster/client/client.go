package client

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster/client/directory"
	"github.com/ringmaster/ringmaster/cluster/client/wire"
	"github.com/ringmaster/ringmaster/cluster/hostport"
	"github.com/ringmaster/ringmaster/messages"
)

// Client calls the actors of a cluster. It gives every command a request ID, so it can
// retry the command on any node until the caller's deadline, and the command still takes
// effect at most once. It follows masters as they move.
//
// What a result means:
//
//  1. Success, a rejection or a failure of the handler is the call's final result.
//  2. CODE_UNAVAILABLE: the call did not run and will not. CODE_OUTCOME_UNKNOWN: an
//     attempt got no reply; the error's Request identifies the call, and [Client.Outcome]
//     resolves what happened. If the error is Committed, only the reply is missing.
//  3. Stale queries ([actors.MaxLag]) never go back in time: each answer reflects
//     everything that this client's earlier calls returned or changed.
//
// A Client is safe for concurrent use. Share one per process: it keeps one connection to
// each node.
type Client struct {
	opts options
	user ticketUser
	// intercepted makes calls through the interceptors; nil if there are none.
	intercepted Invoker
	// epoch is the zero of the client's clock.
	epoch time.Time

	cluster
	congestion congestion
	// directory asks the partitions, and remembers their groups.
	directory *directory.Reader
	// lists is a semaphore; see listsMax.
	lists chan struct{}

	// settling counts the readers that process replies; see cork.
	settling atomic.Int32
	// open counts unfinished calls. idle means that there were none for a while: the
	// next call wakes the sweeper.
	open atomic.Int64
	idle atomic.Bool
	wake chan struct{}

	mu sync.Mutex
	// byNode finds peers by node ID.
	byNode map[string]*peer
	// parked are calls that wait for their next attempt.
	parked []*operation
	closed bool
	// ready is closed when the number of partitions is known.
	ready chan struct{}
	// rejected receives the error if all nodes reject the client's credentials.
	rejected chan *actors.Error

	// stop ends all goroutines of the client; running counts them.
	stop    context.CancelFunc
	life    context.Context //nolint:containedctx // the life of the client, not of a call
	running sync.WaitGroup
}

// ErrUnreachable is the error of Dial when no node answered.
var ErrUnreachable = hostport.ErrUnreachable

// Dial connects to the cluster of the nodes at addrs, each host:port; see
// [hostport.List] for other accepted forms. One reachable node is enough: the client
// learns the others from it. Dial returns as soon as a node has sent the locations of the
// masters. If the context ends first, the error wraps [ErrUnreachable]. If all nodes reject the
// client's certificate or token, it is an [actors.Error] with CodeUnauthenticated.
func Dial(ctx context.Context, addrs []string, opts ...Option) (*Client, error) {
	c := newClient(opts)
	addrs, err := hostport.List(addrs, c.opts.tls != nil)
	switch {
	case err != nil:
	case len(addrs) == 0:
		err = errors.New("no address is given; name at least one node as host:port")
	case c.opts.timeout < 0:
		err = fmt.Errorf("the timeout of calls is %v; it must be positive", c.opts.timeout)
	}
	if err != nil {
		c.Close()
		return nil, fmt.Errorf("dial: %w", err)
	}
	c.mu.Lock()
	for _, address := range addrs {
		c.addPeerLocked(address, "", true)
	}
	c.mu.Unlock()
	select {
	case <-c.ready:
		return c, nil
	case err := <-c.rejected:
		c.Close()
		return nil, fmt.Errorf("dial: %w", err)
	case <-ctx.Done():
	}
	var reasons []string
	for _, p := range *c.peers.Load() {
		reasons = append(reasons, p.address+": "+p.lastError())
	}
	c.Close()
	return nil, fmt.Errorf("dial: %w (%w): %s", ErrUnreachable, ctx.Err(), strings.Join(reasons, "; "))
}

func newClient(opts []Option) *Client {
	c := &Client{
		opts:   options{logger: slog.New(slog.DiscardHandler), timeout: defaultTimeout},
		epoch:  time.Now(),
		byNode: make(map[string]*peer),
		lists:  make(chan struct{}, listsMax),
		ready:  make(chan struct{}),

		rejected: make(chan *actors.Error, 1),
		wake:     make(chan struct{}, 1),
	}
	c.directory = &directory.Reader{Ask: c.ask, Submit: c.submitScan, Partitions: c.partitions.Load}
	for _, o := range opts {
		o(&c.opts)
	}
	if c.opts.timeout == 0 {
		c.opts.timeout = defaultTimeout
	}
	c.intercepted = c.opts.intercepted(c.invoke)
	c.peers.Store(&[]*peer{})
	c.life, c.stop = context.WithCancel(context.Background())
	c.running.Go(c.sweepLoop)
	return c
}

// Close closes the client. Calls in flight end as if their deadline had passed.
func (c *Client) Close() {
	c.mu.Lock()
	c.closed = true
	parked := c.parked
	c.parked = nil
	c.mu.Unlock()
	c.stop()
	for _, op := range parked {
		c.expire(op, reasonClosed)
	}
	c.running.Wait()
	// The node of this process has no goroutine here that fails its calls.
	for _, p := range *c.peers.Load() {
		if p.local != nil {
			for _, op := range p.local.abandon() {
				c.retryLost(op, p)
			}
		}
	}
}

const reasonClosed = "the client was closed"

// Invoke implements [actors.Client]. Contracts call it; programs rarely need to.
func (c *Client) Invoke(ctx context.Context, inv actors.Invocation) ([]byte, error) {
	if c.intercepted != nil {
		return c.intercepted(ctx, inv)
	}
	return c.invoke(ctx, inv)
}

func (c *Client) invoke(ctx context.Context, inv actors.Invocation) ([]byte, error) {
	if err := ctx.Err(); err != nil {
		return nil, &actors.Error{
			Code: messages.Code_CODE_UNAVAILABLE, Message: "the context ended before the call; the call did not run", Err: err,
		}
	}
	call := &messages.Call{
		Kind: inv.Actor.Kind, Key: inv.Actor.Key, Method: inv.Method, Payload: inv.Payload, Query: inv.Query, Trace: inv.Trace,
	}
	// The scenarios of a chaos run name their callers. Only the nodes of such a run accept that.
	if as, ok := ctx.Value((*messages.CallerClaims)(nil)).(*messages.Call); ok {
		call.Caller = as.GetCaller()
		call.Claims = as.GetClaims()
	}
	if inv.Together != nil {
		if err := inv.AcceptTogether(); err != nil {
			return nil, err
		}
		return nil, c.readTogether(ctx, call, inv.Together)
	}
	if inv.Query && inv.Live != nil {
		return c.awaitChange(ctx, call, inv.Live)
	}
	if inv.Query && inv.MaxLag > 0 {
		call.MaxLagMs = uint32(min(max(inv.MaxLag.Milliseconds(), 1), math.MaxUint32))
	}
	if key := inv.IdempotencyKey; key != "" && !inv.Query {
		if len(wire.BareKey(key)) > idempotencyKeyMax {
			return nil, &actors.Error{
				Code:    messages.Code_CODE_INVALID,
				Message: fmt.Sprintf("the idempotency key has %d bytes, the limit is %d", len(key), idempotencyKeyMax),
			}
		}
		call.Request = wire.KeyRequestID(call.GetKind(), call.GetKey(), key)
		call.IdempotencyKey = true
		call.KeyAlias = wire.KeyAlias(call.GetKind(), call.GetKey(), key)
	}
	reply, err := c.run(ctx, call)
	if inv.Receipt != nil {
		*inv.Receipt = actors.Receipt{}
		if code := reply.GetCode(); code == messages.Code_CODE_OK || code == messages.Code_CODE_REJECTED || reply.GetReplyDropped() {
			*inv.Receipt = actors.ReceiptOf(call, reply)
		}
	}
	if err != nil {
		return nil, err
	}
	if inv.Info != nil {
		*inv.Info = actors.ReadInfo{
			Lag: time.Duration(reply.GetLagMs()) * time.Millisecond, Partition: reply.GetPartition(), Index: reply.GetIndex(),
		}
	}
	return reply.GetPayload(), nil
}

// idempotencyKeyMax is the default limit of nodes, in bytes.
const idempotencyKeyMax = 256

// run makes a call and waits for its result until the context ends. It returns the last
// reply together with an error.
func (c *Client) run(ctx context.Context, call *messages.Call) (*messages.Reply, error) {
	timeout := c.opts.timeout
	if deadline, ok := ctx.Deadline(); ok {
		timeout = time.Until(deadline)
	} else if waitsForChange(call) {
		timeout = noDeadline
	}
	if ms := call.GetTimeoutMs(); ms > 0 {
		timeout = min(timeout, time.Duration(ms)*time.Millisecond)
	}
	replies := make(chan *messages.Reply, 1)
	op := c.newOperation(call, timeout, func(r *messages.Reply) { replies <- r })
	c.dispatch(op)
	var reply *messages.Reply
	select {
	case reply = <-replies:
	case <-ctx.Done():
		c.expire(op, reasonOf(ctx))
		reply = <-replies
	}
	if reply.GetCode() == messages.Code_CODE_OK {
		return reply, nil
	}
	cause := ctx.Err()
	if deadline, ok := ctx.Deadline(); ok && cause == nil && !time.Now().Before(deadline) {
		cause = context.DeadlineExceeded // the client's clock was ahead of the context's timer
	}
	if cause != nil && waitsForChange(call) && reply.GetCode() == messages.Code_CODE_UNAVAILABLE {
		return reply, waitEnded(cause, op.refusal.Load())
	}
	return reply, op.errorOf(reply, cause)
}

// Go starts a call and returns immediately, for programs that keep thousands of calls in
// flight: it starts no goroutine and no timer. The client calls done once, with the final
// reply. done must not block; it may call Go.
//
// The client owns the call from then on. The call has a kind, key, method and payload,
// says whether the method is a query, and may have a timeout (TimeoutMs; 0: the client's
// default). A call that has a Request keeps it: this repeats an earlier call. Calls with
// a Cause are invalid, since only the cluster itself sends those. After a command took
// effect or was rejected, its Request is set, as [actors.ReceiptOf] needs it.
func (c *Client) Go(call *messages.Call, done func(*messages.Reply)) {
	if op := c.prepare(call, done); op != nil {
		c.dispatch(op)
	}
}

// prepare returns the operation of a call; nil if the call is invalid and was answered.
func (c *Client) prepare(call *messages.Call, done func(*messages.Reply)) *operation {
	if problem := reservedFields(call); problem != "" {
		done(&messages.Reply{Code: messages.Code_CODE_INVALID, Message: problem})
		return nil
	}
	timeout := c.opts.timeout
	if ms := call.GetTimeoutMs(); ms > 0 {
		timeout = time.Duration(ms) * time.Millisecond
	}
	return c.newOperation(call, timeout, done)
}

// reservedFields describes what only partitions may set in a call: its cause, and the
// request ID of a send, whose session is shorter than a client's. A client that could send
// them could act as any actor.
func reservedFields(call *messages.Call) string {
	switch id := call.GetRequest(); {
	case call.GetCause() != nil:
		return "the call has a cause, which only sends, timers and tasks of the cluster have; leave it out"
	case id != nil && len(id.GetClient()) != wire.SessionBytes:
		return fmt.Sprintf("the session of the request ID has %d bytes; a client's has %d", len(id.GetClient()), wire.SessionBytes)
	}
	return ""
}

// now is the client's clock, in nanoseconds since the client was created.
func (c *Client) now() int64 { return int64(time.Since(c.epoch)) }

// Cluster returns the ID of the cluster that the client first connected to, and its number of
// partitions. A program that stores request IDs needs both: the IDs count per partition, and mean
// nothing to another cluster. The results are zero until a node has sent them.
func (c *Client) Cluster() (id string, partitions uint32) {
	c.pollRoute()
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.id, c.partitions.Load()
}

// GoFirst is [Client.Go] for a command whose Request the caller has chosen and never sent. Go must
// assume an earlier attempt, so it reports a failed handler or an unreachable master as
// CODE_OUTCOME_UNKNOWN. GoFirst reports that the command did not take effect.
func (c *Client) GoFirst(call *messages.Call, done func(*messages.Reply)) {
	if op := c.prepare(call, done); op != nil {
		op.unsure.Store(false)
		c.dispatch(op)
	}
}
