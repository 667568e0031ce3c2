package rehearsal

import (
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"sync"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/cmd/internal/cli"
	"github.com/ringmaster/ringmaster/cmd/internal/exit"
	"github.com/ringmaster/ringmaster/cmd/internal/nodeapi"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/nodehttp"
	"github.com/ringmaster/ringmaster/internal/schema"
	"github.com/ringmaster/ringmaster/messages"
)

// liveSample reads turns from all members of a cluster.
type liveSample struct {
	env   *cli.Env
	query url.Values
	gaps  *sampleGaps
	// programs are those that the members run.
	programs []*messages.ProgramDescription

	// mu guards gaps, and lets visit take one turn at a time.
	mu    sync.Mutex
	visit func(*messages.TurnSample) error
	// covered has the time for which each node's turns were visited.
	covered map[string]time.Duration
}

// These end the streams without an error.
var (
	errSampled  = errors.New("the sample has enough turns")
	errTimeOver = errors.New("the time of the sample is over")
)

// read visits turns for some time, or until the context ends.
func (l *liveSample) read(ctx context.Context, remote *nodeapi.Remote, duration time.Duration) error {
	nodes, err := remote.NewClient()
	if err != nil {
		return err
	}
	defer nodes.Close()
	status, err := nodeapi.Get[apitypes.Status](ctx, nodes, "/v1/status")
	if err != nil {
		return err
	}
	l.covered = map[string]time.Duration{}
	clients := map[string]*nodeapi.Client{}
	for i := range status.Members {
		m := &status.Members[i]
		clients[m.Name] = nodes.At(nodehttp.AddressOf(m))
		if m.Self && len(remote.Addrs) == 1 && nodes.StatusOf(ctx, nodehttp.AddressOf(m)) == nil { // an earlier release does not relay
			clients[m.Name] = nodes
		}
		l.gaps.Unsampled[m.Name] = "it did not answer"
	}
	l.programs = schema.GatherPrograms(sortedKeys(clients), func(name string) *messages.ProgramDescription {
		return programOf(ctx, clients[name])
	})
	l.env.Say("sampling the turns of %s for %v", counted(len(clients), "node"), duration)
	sampling, end := context.WithCancelCause(ctx)
	defer end(nil)
	defer time.AfterFunc(duration, func() { end(errTimeOver) }).Stop()
	var streams sync.WaitGroup
	for name, node := range clients {
		streams.Go(func() { l.follow(sampling, end, name, node) })
	}
	streams.Wait()
	switch err := context.Cause(sampling); {
	case errors.Is(err, errTimeOver):
		l.notePartialNodes(duration)
		l.gaps.behind = len(l.gaps.Unsampled) == len(clients)
	case !errors.Is(err, errSampled):
		return err
	}
	return nil
}

// notePartialNodes finds the nodes that were lost, or whose turns still waited at the end.
func (l *liveSample) notePartialNodes(duration time.Duration) {
	const heartbeat = time.Second
	for node, covered := range l.covered {
		if covered+heartbeat < duration*3/4 {
			l.gaps.Unsampled[node] = fmt.Sprintf("only %v of %v were compared", covered.Round(100*time.Millisecond), duration)
		}
	}
}

// follow reads the stream of a node, also across its restarts. An error that concerns all nodes goes to fail.
func (l *liveSample) follow(ctx context.Context, fail func(error), name string, node *nodeapi.Client) {
	stream := &nodeapi.Stream{
		Client: node, Path: apitypes.SamplesPath, Query: l.query,
		Say: func(string, ...any) { l.env.Say("lost the connection to %s; trying again", name) },
		Handle: func(_, _, data string) error {
			l.mu.Lock()
			defer l.mu.Unlock()
			if err := l.take(ctx, name, data); err != nil {
				fail(err)
			}
			return nil
		},
	}
	err := stream.Run(ctx)
	if err == nil {
		return
	}
	if exit.Code(err) == exit.Forbidden {
		fail(err)
	}
	if p, ok := errors.AsType[*nodeapi.ProblemError](err); ok && p.Status == http.StatusNotFound {
		err = errors.New("its version of Ringmaster cannot sample turns")
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.gaps.Unsampled[name], _, _ = strings.Cut(err.Error(), "\n")
}

// take visits the turns in the data of an event. The caller holds the lock.
func (l *liveSample) take(ctx context.Context, node, data string) error {
	batch := &messages.TurnSamples{}
	encoded, err := base64.StdEncoding.DecodeString(data)
	if err := errors.Join(err, proto.Unmarshal(encoded, batch)); err != nil {
		return fmt.Errorf("decode the samples of %s: %w", node, err)
	}
	delete(l.gaps.Unsampled, node)
	l.gaps.Dropped += batch.GetDropped()
	for method, count := range batch.GetTooLarge() {
		l.gaps.TooLarge[method] += count
	}
	if ctx.Err() == nil || l.covered[node] == 0 {
		l.covered[node] += time.Duration(batch.GetCovers())
	}
	for _, encoded := range batch.GetSamples() {
		if ctx.Err() != nil {
			break
		}
		s := &messages.TurnSample{}
		if err := proto.Unmarshal(encoded, s); err != nil {
			return fmt.Errorf("decode a sample of %s: %w", node, err)
		}
		s.Release = batch.GetRelease()
		if err := l.visit(s); err != nil {
			return err
		}
	}
	return nil
}
