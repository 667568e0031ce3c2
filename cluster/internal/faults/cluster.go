package faults

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/nodehttp"
	"github.com/ringmaster/ringmaster/internal/sched"
	"github.com/ringmaster/ringmaster/messages"
)

// Cluster injects faults into any member, through its API. It implements api.NodeFaults.
type Cluster struct {
	// NodeID is this node's ID.
	NodeID string
	Table  func() *messages.Table
	// Others carries requests to members, over TLS if Secure is set.
	Others http.RoundTripper
	Secure bool
	// Fail stops this node.
	Fail func(error)
	// Local gives access to the members that run in this process, or is nil.
	Local Local
}

// Local is a cluster in one process, whose nodes can be restarted.
type Local interface {
	Running(name string) bool
	Kill(names ...string) error
	Restart(ctx context.Context, name string) error
}

const (
	chaosPath = "/v1/chaos"
	// requestTimeout limits the request to each member.
	requestTimeout = time.Second
	// stopDelay lets the response arrive before the node stops.
	stopDelay = 50 * time.Millisecond
)

// errStoppedByFault is the failure of a node that a fault has stopped.
var errStoppedByFault = errors.New("stopped by an injected fault")

// Faults implements api.NodeFaults.
func (c *Cluster) Faults(ctx context.Context) []apitypes.NodeFault {
	members := c.Table().GetMembers()
	list := make([]apitypes.NodeFault, len(members))
	sched.Each(members, func(i int, m *messages.Member) {
		list[i].Node = m.GetName()
		now, err := c.faultsOf(ctx, m, "")
		switch {
		case err == nil:
			list[i].Fault = now.nodeFault()
		case c.Local != nil && !c.Local.Running(m.GetName()):
			list[i].Fault = apitypes.FaultStop
		}
	})
	slices.SortStableFunc(list, func(a, b apitypes.NodeFault) int { return cmp.Compare(a.Node, b.Node) })
	return list
}

// Inject implements api.NodeFaults.
func (c *Cluster) Inject(ctx context.Context, name, fault string, duration, delay time.Duration, authorization string) error {
	table := c.Table()
	member := ring.MemberByName(table, name)
	if fault == apitypes.FaultStop {
		return c.stop(ctx, member, authorization)
	}
	if fault == apitypes.FaultHeal {
		if err := c.restart(ctx, name); err != nil {
			return err
		}
	}
	// The others drop what they send to an isolated node. A node that is down drops nothing.
	if fault == apitypes.FaultIsolate || fault == apitypes.FaultHeal {
		for _, m := range table.GetMembers() {
			if m.GetNodeId() == member.GetNodeId() {
				continue
			}
			_ = c.change(ctx, m, authorization, func(s *Set) bool {
				before := len(s.Links)
				s.Links = slices.DeleteFunc(s.Links, func(l Link) bool { return l.To == name })
				if fault == apitypes.FaultIsolate {
					s.Links = append(s.Links, Link{To: name, Drop: true})
					s.ForMs = duration.Milliseconds()
				}
				return len(s.Links) != before || fault == apitypes.FaultIsolate
			})
		}
	}
	return c.change(ctx, member, authorization, func(s *Set) bool {
		*s = Set{ForMs: duration.Milliseconds()}
		switch fault {
		case apitypes.FaultPause:
			s.Paused = true
		case apitypes.FaultIsolate:
			s.Links = []Link{{To: "*", Drop: true}}
		case apitypes.FaultSlow:
			s.Links = []Link{{To: "*", DelayMs: delay.Milliseconds()}}
		default:
			s.ForMs = 0
		}
		return true
	})
}

// stop stops a member as if its process had died.
func (c *Cluster) stop(ctx context.Context, member *messages.Member, authorization string) error {
	switch {
	case c.Local != nil && c.Local.Running(member.GetName()):
		time.AfterFunc(stopDelay, func() { _ = c.Local.Kill(member.GetName()) }) // it fails if the node is down
	case member.GetNodeId() == c.NodeID:
		time.AfterFunc(stopDelay, func() { c.Fail(errStoppedByFault) })
	default:
		path := chaosPath + "/nodes/" + url.PathEscape(member.GetName()) + "/" + apitypes.FaultStop
		return c.ask(ctx, http.MethodPost, member, path, authorization, nil, nil)
	}
	return nil
}

// restart starts a stopped node of this process again.
func (c *Cluster) restart(ctx context.Context, name string) error {
	if c.Local == nil || c.Local.Running(name) {
		return nil
	}
	// The node outlives the request.
	if err := c.Local.Restart(context.WithoutCancel(ctx), name); err != nil {
		return &actors.Error{Code: messages.Code_CODE_FAILED, Message: err.Error(), Err: err}
	}
	return nil
}

// change replaces the faults of a member unless change returns false.
func (c *Cluster) change(ctx context.Context, m *messages.Member, authorization string, change func(*Set) bool) error {
	now, err := c.faultsOf(ctx, m, authorization)
	if err != nil || !change(now) {
		return err
	}
	return c.ask(ctx, http.MethodPost, m, chaosPath, authorization, now, &Set{})
}

func (c *Cluster) faultsOf(ctx context.Context, m *messages.Member, authorization string) (*Set, error) {
	now := &Set{}
	return now, c.ask(ctx, http.MethodGet, m, chaosPath, authorization, nil, now)
}

// ask sends a request to a member.
func (c *Cluster) ask(ctx context.Context, method string, m *messages.Member, path, authorization string, question, answer any) error {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	r := nodehttp.Request{Method: method, Address: m.GetApiAddress(), Path: path}
	if authorization != "" {
		r.Header = map[string]string{"Authorization": authorization}
	}
	err := nodehttp.Client{Do: c.Others.RoundTrip, Secure: c.Secure, BytesMax: bytesMax}.JSON(ctx, r, question, answer)
	if _, ok := errors.AsType[*nodehttp.NoAnswerError](err); ok {
		return &actors.Error{
			Code: messages.Code_CODE_UNAVAILABLE, Err: err,
			Message: fmt.Sprintf("%s does not answer; if its process has stopped, start it again: its data is intact", m.GetName()),
		}
	}
	if _, ok := errors.AsType[*nodehttp.Error](err); ok {
		return &actors.Error{Code: messages.Code_CODE_CONFLICT, Message: fmt.Sprintf("%s: %v", m.GetName(), err)}
	}
	return err
}
