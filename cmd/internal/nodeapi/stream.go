package nodeapi

import (
	"bufio"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/ringmaster/ringmaster/cmd/internal/exit"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/errtext"
	"github.com/ringmaster/ringmaster/internal/nodehttp"
	"github.com/ringmaster/ringmaster/internal/sched"
)

const (
	// watchPause is the pause before a watch continues at another node.
	watchPause = 300 * time.Millisecond
	// watchSilenceMax is three heartbeat intervals of a stream.
	watchSilenceMax = 45 * time.Second
	// watchLineMax limits a line of a stream. An event of 1 MiB fits as JSON.
	watchLineMax = 16 << 20
)

// Stream follows server-sent events, and resumes at the next node when one fails.
type Stream struct {
	Client *Client
	Path   string
	// Query holds the URL parameters besides from.
	Query url.Values
	// From is the position after which events are read. It advances with each event.
	From string
	// Live means that the stream is a live query, whose From is the ID of the last event.
	Live bool
	// Handle gets each event. It returns [ErrStop] to end the stream.
	Handle func(name, position, data string) error
	// Say reports an interruption.
	Say func(format string, args ...any)

	// failed counts the attempts since the last data.
	failed int
	begun  bool
}

// ErrStop ends a stream without an error.
var ErrStop = errors.New("the stream was stopped")

var errNoLiveQueries = errors.New("runs an earlier release without live queries; upgrade it, or choose another node with --addr")

// Run follows the events, trying the nodes in turn.
func (s *Stream) Run(ctx context.Context) error {
	var answered error // a node's own error says more than that the next node is down
	for at := 0; ; at++ {
		addrs := s.Client.Remote.Addrs
		addr := addrs[at%len(addrs)]
		err := s.follow(ctx, addr)
		if _, is := errors.AsType[*ProblemError](err); is {
			answered = err
		}
		switch {
		case errors.Is(err, ErrStop), ctx.Err() != nil:
			return nil
		case IsFinal(err):
			return err
		case !s.begun && at == len(addrs)-1:
			return s.unreached(cmp.Or(answered, err))
		case s.begun:
			s.failed++
		}
		if s.failed == 1 { // once for each interruption
			s.Say("%s: %v; resuming at the next node", nodehttp.HostPort(addr), err)
		}
		if sched.Sleep(ctx, watchPause) != nil {
			return nil
		}
	}
}

// unreached returns the error of a watch that never started.
func (s *Stream) unreached(err error) error {
	if _, answered := errors.AsType[*ProblemError](err); answered || errors.Is(err, errNoLiveQueries) {
		return err
	}
	return s.Client.Remote.unreached(err)
}

// follow reads the stream of one node. It always returns an error.
func (s *Stream) follow(ctx context.Context, addr string) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	silence := time.AfterFunc(s.Client.Remote.Timeout, func() { cancel(errors.New("no data received in time")) })
	defer silence.Stop()
	body, err := s.open(ctx, addr)
	if err != nil {
		return errors.Join(context.Cause(ctx), err)
	}
	defer body.Close()
	lines := bufio.NewScanner(body)
	lines.Buffer(make([]byte, 0, 64<<10), watchLineMax)
	var e struct{ id, name, data string }
	for lines.Scan() {
		silence.Reset(watchSilenceMax)
		s.begun, s.failed = true, 0
		name, value, _ := strings.Cut(lines.Text(), ": ")
		switch name {
		case "id":
			e.id = value
		case "event":
			e.name = value
		case "data":
			e.data = value
		case "":
			if lines.Text() != "" { // a comment
				continue
			}
			if e.id != "" {
				s.From = e.id
			}
			if e.name != "" || e.data != "" {
				if err := s.dispatch(e.name, e.data); err != nil {
					return err
				}
			}
			e.id, e.name, e.data = "", "", ""
		}
	}
	if err := errors.Join(context.Cause(ctx), lines.Err()); err != nil {
		return err
	}
	return errors.New("the node closed the stream")
}

func (s *Stream) open(ctx context.Context, addr string) (io.ReadCloser, error) {
	query := url.Values{}
	if !s.Live && s.From != "" {
		query.Set("from", s.From)
	}
	maps.Copy(query, s.Query)
	r := nodehttp.Request{Method: http.MethodGet, Address: addr, Path: s.Path + "?" + query.Encode()}
	if s.Live {
		// The node's own timeout error has the details, so it must come first.
		timeout := s.Client.Remote.Timeout * 9 / 10
		r.Header = map[string]string{"Last-Event-ID": s.From, apitypes.HeaderRequestTimeout: timeout.String()}
	}
	resp, err := s.Client.nodes().Open(ctx, r)
	if err == nil {
		return resp.Body, nil
	}
	e, answered := errors.AsType[*nodehttp.Error](err)
	if !answered {
		return nil, err
	}
	p := problemOf(e)
	if s.Live && p.Status == http.StatusNotFound && errtext.UnknownPath.Starts(p.Message) {
		// The error is not final, because another node may be upgraded already.
		return nil, fmt.Errorf("%s %w", addr, errNoLiveQueries)
	}
	return nil, p
}

// dispatch passes an event on, unless it is the error with which a node closes the stream.
func (s *Stream) dispatch(name, data string) error {
	if name != apitypes.EventProblem {
		return s.Handle(name, s.From, data)
	}
	p := &ProblemError{Status: http.StatusBadRequest}
	if err := json.Unmarshal([]byte(data), &p.Problem); err != nil {
		return fmt.Errorf("the node closed the watch: %s", data)
	}
	if s.Live && p.CommandExitCode() == exit.Unavailable {
		p.Status = http.StatusServiceUnavailable
	}
	return p
}
