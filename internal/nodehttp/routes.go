package nodehttp

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/http/httptrace"
	"net/url"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/ringmaster/ringmaster/internal/apitypes"
)

// The address that a member advertises may lead nowhere from the caller's machine, or to a forwarded port, a load balancer or
// another cluster. So a request for one member names its ID too, and takes the first route that proves to lead to that member:
// its own address, or a relay by the node at an address that the user gave.

const (
	// headStart lets a direct connection win where it works. It is all that an address costs whose packets are dropped.
	headStart = 250 * time.Millisecond
	// connectGrace is how much longer a direct connection may take once a relay has found the member down. It allows for a lost packet.
	connectGrace = 2 * time.Second
)

// MemberAddress returns the address for requests that only one node may run. hostPort is where the node serves clients.
func MemberAddress(nodeID, hostPort string) string {
	if nodeID == "" || hostPort == "" {
		return hostPort
	}
	return nodeID + "@" + HostPort(hostPort)
}

// AddressOf returns the [MemberAddress] of a member.
func AddressOf(m *apitypes.MemberStatus) string { return MemberAddress(m.NodeID, m.APIAddress) }

// HostPort returns an address without the ID that [MemberAddress] has added, for messages.
func HostPort(address string) string { return address[strings.LastIndex(address, "@")+1:] }

// Routes finds and remembers how to reach each member. It is safe for concurrent use.
type Routes struct {
	// Entries are the host:port of the nodes that may relay.
	Entries []string
	// known maps a member's address to its route.
	known sync.Map
}

// A route is the address of the node that relays, or direct.
type route string

const direct route = ""

// UndeliveredError means that a request has not reached the member that it was for.
type UndeliveredError struct {
	Reason string
	// down means that a relay has looked for the member in vain.
	down bool
}

func (e *UndeliveredError) Error() string { return e.Reason }

// Relayed reports whether the requests for a member's address go through another node.
func (c Client) Relayed(ctx context.Context, address string) bool {
	known, ok := c.Routes.known.Load(address)
	if !ok && HostPort(address) != address {
		via, err := c.Routes.find(ctx, c, address, true)
		return err == nil && via != direct
	}
	return ok && known != direct
}

// open is [Client.Open] for a member's address.
func (rs *Routes) open(ctx context.Context, c Client, r Request) (*http.Response, error) {
	known, ok := rs.known.Load(r.Address)
	via, _ := known.(route)
	for attempt := 0; ; attempt++ {
		if !ok {
			var err error
			// If a direct request has reached another node, the address is a load balancer's, and would pass a probe only by chance.
			via, err = rs.find(ctx, c, r.Address, attempt == 0 || via != direct)
			if err != nil {
				return nil, err
			}
			rs.known.Store(r.Address, via)
		}
		response, err := via.send(ctx, c, r)
		if _, unanswered := errors.AsType[*NoAnswerError](err); !unanswered || errors.Is(ctx.Err(), context.Canceled) {
			return response, err
		}
		rs.known.CompareAndDelete(r.Address, via)
		if _, undelivered := errors.AsType[*UndeliveredError](err); !undelivered || attempt > 0 || len(rs.Entries) == 0 {
			return nil, err
		}
		ok = false
	}
}

// send sends a request for a member once. A relay's report that the member did not answer becomes a [*NoAnswerError].
func (via route) send(ctx context.Context, c Client, r Request) (*http.Response, error) {
	id, _, _ := strings.Cut(r.Address, "@")
	own := HostPort(r.Address)
	if via == direct {
		header := map[string]string{apitypes.HeaderForNode: id}
		maps.Copy(header, r.Header)
		r.Address, r.Header = own, header
	} else {
		r.Address = string(via)
		r.Path = apitypes.NodesPath + url.PathEscape(id) + r.Path
	}
	response, err := c.open(ctx, r)
	e, answered := errors.AsType[*Error](err)
	switch {
	case err == nil && via != direct && response.Header.Get(apitypes.HeaderDelivery) != apitypes.Delivered:
		response.Body.Close()
		return nil, &NoAnswerError{fmt.Errorf("%s answered %s, but is not a node", via, response.Status)}
	case !answered:
		return response, err
	case e.delivery == apitypes.Delivered:
		e.Address = own
	case e.delivery == apitypes.DeliveryUnknown:
		return nil, &NoAnswerError{errors.New(e.Error())}
	case e.delivery == apitypes.DeliveryFailed:
		return nil, &NoAnswerError{&UndeliveredError{Reason: e.Error(), down: e.StatusCode == http.StatusServiceUnavailable}}
	case e.delivery == apitypes.DeliveryRefused && via == direct:
		return nil, &NoAnswerError{&UndeliveredError{Reason: "another node answers at " + own}}
	case e.delivery == "" && via != direct && e.StatusCode == http.StatusNotFound:
		return nil, &NoAnswerError{&UndeliveredError{Reason: fmt.Sprintf("the node at %s runs a release that cannot relay requests", via)}}
	}
	return nil, e
}

// find probes the routes to a member, and returns the first that works.
func (rs *Routes) find(caller context.Context, c Client, address string, tryDirect bool) (route, error) {
	// The caller's values stay behind: its httptrace would take a probe for its request.
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	type result struct {
		via route
		err error
	}
	results := make(chan result, 1+len(rs.Entries))
	var connected atomic.Bool
	var directErr, relayErr error
	pending, wait := 0, time.Duration(0)
	if tryDirect {
		pending, wait = 1, headStart
		traced := httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{
			ConnectDone: func(_, _ string, err error) { connected.CompareAndSwap(false, err == nil) },
			GotConn:     func(httptrace.GotConnInfo) { connected.Store(true) },
		})
		go func() { results <- result{direct, probeDirect(traced, c, address)} }()
	}
	relays := time.NewTimer(wait)
	defer relays.Stop()
	giveUp := time.NewTimer(connectGrace)
	giveUp.Stop() // until a relay finds the member down
	defer giveUp.Stop()
	for started := false; pending > 0 || !started; {
		select {
		case <-relays.C:
			started, pending = true, pending+len(rs.Entries)
			for _, entry := range rs.Entries {
				go func() {
					_, err := route(entry).probe(ctx, c, address)
					results <- result{route(entry), err}
				}()
			}
		case r := <-results:
			pending--
			switch e, _ := errors.AsType[*UndeliveredError](r.err); {
			case r.err == nil:
				return r.via, nil
			case r.via == direct:
				directErr = r.err
				if !started {
					relays.Reset(0)
				}
			case e != nil && e.down:
				relayErr = r.err
				giveUp.Reset(connectGrace)
			case relayErr == nil:
				relayErr = r.err
			}
		case <-giveUp.C:
			if !connected.Load() {
				return direct, noRoute(directErr, relayErr)
			}
		case <-caller.Done():
			if directErr == nil {
				directErr = &NoAnswerError{fmt.Errorf("no answer from %s: %w", HostPort(address), caller.Err())}
			}
			return direct, noRoute(directErr, relayErr)
		}
	}
	return direct, noRoute(directErr, relayErr)
}

// noRoute combines the errors of the probes. One of them may be nil.
func noRoute(directErr, relayErr error) error {
	if e, answered := errors.AsType[*Error](directErr); relayErr == nil || (answered && e.Problem.Code != "") {
		return directErr
	}
	if directErr == nil {
		return relayErr
	}
	// A relay's error response is not the member's, so the result must not wrap it.
	return &NoAnswerError{fmt.Errorf("%w; %s", directErr, relayErr.Error())}
}

// probe reports whether the member has confirmed that a route leads to it. Without that or an error, an earlier release has answered.
func (via route) probe(ctx context.Context, c Client, address string) (confirmed bool, err error) {
	response, err := via.send(ctx, c, Request{Method: http.MethodGet, Address: address, Path: "/healthz"})
	if err == nil {
		_, _ = readBody(address, response.Body, c.BytesMax) // so that the connection serves the next request
		response.Body.Close()
		return response.Header.Get(apitypes.HeaderDelivery) == apitypes.Delivered, nil
	}
	if e, answered := errors.AsType[*Error](err); answered && (via == direct || e.delivery == apitypes.Delivered) {
		return e.delivery == apitypes.Delivered, nil
	}
	if e, ok := errors.AsType[*url.Error](err); ok {
		return false, &NoAnswerError{e.Err} // the probe's URL would only confuse
	}
	return false, err
}

// probeDirect returns nil if a member answers at its own address.
func probeDirect(ctx context.Context, c Client, address string) error {
	confirmed, err := direct.probe(ctx, c, address)
	if confirmed || err != nil {
		return err
	}
	var status struct {
		NodeID string `json:"node_id"`
	}
	if err := c.Get(ctx, HostPort(address), "/v1/status", &status); err != nil {
		return err
	}
	if MemberAddress(status.NodeID, address) != address {
		return &NoAnswerError{&UndeliveredError{Reason: "another node answers at " + HostPort(address)}}
	}
	return nil
}
