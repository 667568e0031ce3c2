package sim

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"slices"
	"strings"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/ringmaster/ringmaster/actors/node"
	"github.com/ringmaster/ringmaster/actors/ring"
	"github.com/ringmaster/ringmaster/actors/ringowner"
	"github.com/ringmaster/ringmaster/cluster/operator"
	"github.com/ringmaster/ringmaster/cluster/sim/internal/machine"
	"github.com/ringmaster/ringmaster/internal/apitypes"
	"github.com/ringmaster/ringmaster/internal/turnview"
	"github.com/ringmaster/ringmaster/messages"
)

// errSystemPartitionLost is the refusal of a plan whose only obstacle is the lost system partition.
var errSystemPartitionLost = errors.New("no replica of the system partition is left")

// recoverCluster runs 'recover plan' and 'recover apply' as an operator in a hurry does: it applies the first plan that
// is not blocked. If the recovery is optional, a plan without losses ends it.
func recoverCluster(w *World, optional bool) (*operator.RecoverPlan, error) {
	ports := &clientPorts{w: w, client: w.Client()}
	ports.client.Typical()
	o := operator.New(operator.Operator{Transport: ports, Say: w.journal.Log})
	defer o.Close()
	for _, h := range w.fleet.Hosts {
		o.Addrs = append(o.Addrs, h.Self.GetApiAddress())
	}
	var obstacles []string
	systemLost := false
	for until := w.Now() + time.Minute; w.Now() < until; w.Sleep(100 * time.Millisecond) {
		ports.collectReports()
		plan, err := o.PlanRecovery(context.Background())
		if err != nil {
			return nil, err
		}
		obstacles = plan.Obstacles
		systemLost = slices.ContainsFunc(plan.Partitions, func(p operator.PartitionRecovery) bool {
			return p.Partition == ring.SystemPartition && p.Best() == nil
		})
		if optional && len(plan.Partitions)+len(plan.Lost) == 0 {
			return plan, nil
		}
		if len(plan.Partitions) > 0 && len(obstacles) == 0 {
			return o.Recover(context.Background(), plan.Confirm)
		}
	}
	if systemLost && len(obstacles) == 1 {
		return nil, errSystemPartitionLost
	}
	return nil, fmt.Errorf("no plan can be applied: %v", obstacles)
}

// clientPorts is an http.RoundTripper that serves the routes of a recovery from simulated nodes.
type clientPorts struct {
	w      *World
	client *Client
	// reports are collected in advance, because the operator requests them from several goroutines.
	reports map[*machine.Host]*messages.CopyReports
}

func (p *clientPorts) collectReports() {
	p.reports = map[*machine.Host]*messages.CopyReports{}
	for _, h := range p.w.fleet.Hosts {
		if !h.Running() {
			continue
		}
		n := h.Program.(*node.Node)
		r := &messages.CopyReports{NodeId: h.ID, Name: h.Name, ClusterId: h.ClusterID}
		h.AskStatus(func(s *node.Status) { r.Reachable = s.Reachable })
		err := p.await(h, func(done func(error)) {
			n.Copies(func(copies []*messages.CopyReport, err error) {
				r.Copies = copies
				r.Table = n.Table()
				done(err)
			})
		})
		if err == nil {
			p.reports[h] = r
		}
	}
}

// await sends a request to a node's engine, and waits for the result in virtual time.
func (p *clientPorts) await(h *machine.Host, request func(done func(error))) error {
	result := errors.New("the node does not answer")
	answered := false
	request(func(err error) { result, answered = err, true })
	h.WakeUp()
	for until := p.w.Now() + 5*time.Second; !answered && p.w.Now() < until; {
		p.w.Sleep(time.Millisecond)
	}
	return result
}

func (p *clientPorts) RoundTrip(r *http.Request) (*http.Response, error) {
	// The operator may probe a relay in the background, so this must not read the simulation.
	if strings.HasPrefix(r.URL.Path, apitypes.NodesPath) {
		return nil, errors.New("relays are not simulated")
	}
	for _, h := range p.w.fleet.Hosts {
		if h.Self.GetApiAddress() != r.URL.Host || p.reports[h] == nil {
			continue
		}
		if id := r.Header.Get(apitypes.HeaderForNode); id != "" && id != h.ID {
			return nil, errors.New("another node has this address")
		}
		body, err := p.serve(h, r)
		if err != nil {
			return nil, err
		}
		header := http.Header{apitypes.HeaderDelivery: {apitypes.Delivered}}
		return &http.Response{StatusCode: http.StatusOK, Header: header, Body: io.NopCloser(bytes.NewReader(body))}, nil
	}
	return nil, &net.OpError{Op: "dial", Err: errors.New("connection refused")}
}

func (p *clientPorts) serve(h *machine.Host, r *http.Request) ([]byte, error) {
	switch r.URL.Path {
	case "/healthz":
		return nil, nil
	case apitypes.RecoverCopiesPath:
		return proto.Marshal(p.reports[h])
	case turnview.PartsPath:
		var group, from uint64
		if _, err := fmt.Sscanf(r.URL.RawQuery, "group=%d&from=%d", &group, &from); err != nil {
			return nil, err
		}
		page, err := turnview.ReadParts(h.Life.Store, group, from)
		if err != nil {
			return nil, err
		}
		return json.Marshal(page)
	case apitypes.RecoverCopyPath:
		m := &messages.RecoverCopy{}
		if err := readBody(r, m); err != nil {
			return nil, err
		}
		return nil, p.await(h, func(done func(error)) { h.Program.(*node.Node).Recover(m, done) })
	case apitypes.RecoverPath:
		m := &messages.RecoverRequest{}
		if err := readBody(r, m); err != nil {
			return nil, err
		}
		if err := p.client.Ring(ringowner.Recover.Name(), m); err != nil {
			p.w.Fail("record the recovery: %v", err) // the operator would retry in real time
		}
		return nil, nil
	}
	return nil, errors.New("the route is not simulated")
}

func readBody(r *http.Request, m proto.Message) error {
	body, err := io.ReadAll(r.Body)
	if err != nil {
		return err
	}
	return proto.Unmarshal(body, m)
}
