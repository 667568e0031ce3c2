package scenarios

import (
	"context"
	"encoding/gob"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/internal/attempt"
)

// ForwardTasks replaces the tasks of behaviors, so that their attempts go to the host that wrote the
// file. Call it before the behaviors are used.
func ForwardTasks(file string, behaviors []*actors.Behavior) error {
	text, err := os.ReadFile(file)
	if err != nil {
		return err
	}
	address, secret, _ := strings.Cut(strings.TrimSpace(string(text)), " ")
	if _, _, err := net.SplitHostPort(address); err != nil || secret == "" {
		return fmt.Errorf("%s was not written by a chaos run", file)
	}
	for _, b := range behaviors {
		for _, task := range b.Works() {
			own := *task
			task.Replace(func(ctx context.Context, payload []byte) ([]byte, error) {
				end, err := forward(ctx, address, secret)
				switch {
				case err != nil:
					return nil, fmt.Errorf("forward the task to the chaos run: %w", err)
				case end.Own:
					return own.Run(ctx, payload)
				}
				return end.Payload, end.Failure.err()
			})
		}
	}
	return nil
}

// forward returns the end of an attempt. Like a task's own function, the host decides when that is,
// also after the context has ended.
func forward(ctx context.Context, address, secret string) (*fromHost, error) {
	a := attempt.From(ctx)
	work, err := proto.Marshal(a.Row)
	if err != nil {
		return nil, err
	}
	conn, err := (&net.Dialer{}).DialContext(ctx, "tcp", address)
	if err != nil {
		return nil, err
	}
	defer conn.Close()
	out := gob.NewEncoder(conn)
	in := gob.NewDecoder(conn)
	deadline, _ := ctx.Deadline()
	if _, err := io.WriteString(conn, secret); err != nil {
		return nil, err
	}
	if err := out.Encode(relayStart{Work: work, ID: a.ID, Number: a.Number, Deadline: deadline}); err != nil {
		return nil, err
	}
	// A write that fails also fails the next read.
	defer context.AfterFunc(ctx, func() {
		cause := context.Cause(ctx)
		_ = out.Encode(fromNode{Canceled: cause.Error(), TimedOut: errors.Is(cause, attempt.ErrTimeout)})
	})()
	for {
		m := &fromHost{}
		if err := in.Decode(m); err != nil || m.End {
			return m, err
		}
		if err := a.Report(ctx, m.Payload); ctx.Err() == nil {
			_ = out.Encode(fromNode{Refusal: refusalOf(err)})
		}
	}
}
