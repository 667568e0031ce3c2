package scenarios

import (
	"context"
	"crypto/rand"
	"crypto/subtle"
	"encoding/gob"
	"errors"
	"io"
	"net"
	"os"
	"sync"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/internal/attempt"
	"github.com/ringmaster/ringmaster/internal/sched"
	"github.com/ringmaster/ringmaster/messages"
)

// RelayHandler runs an attempt. It sets the attempt's Client and Wait, and passes the context through
// [attempt.Attempt.Into]. Several handlers run concurrently.
type RelayHandler func(ctx context.Context, a *attempt.Attempt) ([]byte, error)

// ErrOwnTask is the error of a handler that leaves an attempt to the task's own function on the node.
var ErrOwnTask = errors.New("the node runs the task")

// errNodeGone is the cause with which the context of an attempt ends if its connection breaks.
var errNodeGone = errors.New("the task's node has stopped; the task runs again")

// acceptPause is the wait after a failed Accept, as when the process has no free file descriptor.
const acceptPause = 50 * time.Millisecond

// RelayHost accepts the attempts of nodes.
type RelayHost struct {
	listener net.Listener
	secret   string
	life     context.Context //nolint:containedctx // the life of the host
	end      context.CancelFunc
	// serving is closed when handler is set.
	serving chan struct{}
	handler RelayHandler
}

// ListenForTasks starts a host on a free port of an IP address, and writes the file for [ForwardTasks].
// Attempts wait until [RelayHost.Serve] is called.
func ListenForTasks(ctx context.Context, ip, file string) (*RelayHost, error) {
	listener, err := (&net.ListenConfig{}).Listen(ctx, "tcp", net.JoinHostPort(ip, "0"))
	if err != nil {
		return nil, err
	}
	h := &RelayHost{listener: listener, secret: rand.Text(), serving: make(chan struct{})}
	if err := os.WriteFile(file, []byte(listener.Addr().String()+" "+h.secret+"\n"), 0o600); err != nil {
		return nil, errors.Join(err, listener.Close())
	}
	h.life, h.end = context.WithCancel(context.WithoutCancel(ctx))
	go h.accept()
	return h, nil
}

// Serve passes all attempts to a handler. It reports false if the host has one already.
func (h *RelayHost) Serve(handler RelayHandler) bool {
	if h.handler != nil {
		return false
	}
	h.handler = handler
	close(h.serving)
	return true
}

// Close cancels all attempts. It does not wait for their handlers.
func (h *RelayHost) Close() error {
	h.end()
	return h.listener.Close()
}

func (h *RelayHost) accept() {
	for {
		if conn, err := h.listener.Accept(); err == nil {
			go h.serve(conn)
		} else if sched.Sleep(h.life, acceptPause) != nil {
			return
		}
	}
}

// serve runs the attempt of one connection.
func (h *RelayHost) serve(conn net.Conn) {
	defer conn.Close()
	defer context.AfterFunc(h.life, func() { conn.Close() })()
	secret := make([]byte, len(h.secret))
	if _, err := io.ReadFull(conn, secret); err != nil || subtle.ConstantTimeCompare(secret, []byte(h.secret)) != 1 {
		return
	}
	in := gob.NewDecoder(conn)
	first, work := relayStart{}, &messages.Work{}
	if in.Decode(&first) != nil || proto.Unmarshal(first.Work, work) != nil {
		return
	}
	ctx, cancel := context.WithCancelCause(h.life)
	defer cancel(nil)
	if !first.Deadline.IsZero() {
		limited, release := context.WithDeadlineCause(ctx, first.Deadline, attempt.ErrTimeout)
		defer release()
		ctx = limited
	}
	ctx = attempt.WithTimeoutError(ctx)
	s := &session{out: gob.NewEncoder(conn)}
	go s.read(in, cancel)
	context.AfterFunc(ctx, func() { s.abort(ctx.Err()) })
	select {
	case <-h.serving:
	case <-h.life.Done():
		return
	}
	result, err := h.handler(ctx, &attempt.Attempt{Row: work, ID: first.ID, Number: first.Number, Deliver: s.deliver})
	_ = s.out.Encode(fromHost{End: true, Payload: result, Own: errors.Is(err, ErrOwnTask), Failure: failureOf(err)}) // the node may be gone
}

// session tracks the open reports of one attempt.
type session struct {
	out *gob.Encoder

	mu   sync.Mutex
	open []func(error)
	// ended is the error of the attempt's context.
	ended error
}

// deliver implements attempt.Attempt.Deliver.
func (s *session) deliver(report []byte, done func(error)) {
	s.mu.Lock()
	ended := s.ended
	if ended == nil {
		s.open = append(s.open, done)
	}
	s.mu.Unlock()
	if ended != nil {
		done(ended)
		return
	}
	_ = s.out.Encode(fromHost{Payload: report}) // a write that fails also fails the next read
}

// read handles the node's messages until the attempt's context must end.
func (s *session) read(in *gob.Decoder, cancel context.CancelCauseFunc) {
	for {
		switch m := (&fromNode{}); {
		case in.Decode(m) != nil:
			cancel(errNodeGone)
			return
		case m.TimedOut:
			cancel(attempt.ErrTimeout)
		case m.Canceled != "":
			cancel(errors.New(m.Canceled))
		default:
			s.answer(m.refusal())
		}
	}
}

// answer ends the oldest open report.
func (s *session) answer(err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.open) > 0 {
		s.open[0](err)
		s.open = s.open[1:]
	}
}

// abort ends all open reports.
func (s *session) abort(err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, done := range s.open {
		done(err)
	}
	s.open, s.ended = nil, err
}
