//go:build linux

package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"path/filepath"
	"strconv"
	"strings"

	"google.golang.org/protobuf/encoding/protowire"

	"github.com/ringmaster/ringmaster/actors"
	goclient "github.com/ringmaster/ringmaster/cluster/client"
	"github.com/ringmaster/ringmaster/examples/register"
	"github.com/ringmaster/ringmaster/examples/register/registerpb"
	"github.com/ringmaster/ringmaster/messages"
)

var ringmaster = &system{name: "Ringmaster", start: startRingmaster}

func startRingmaster(ctx context.Context, o options, c *cluster) error {
	own := c.listeners(0)
	peers := c.listeners(1)
	gossip := c.listeners(2)
	var errAPI, errPeers error
	c.addresses, errAPI = c.advertised(o.regions, own)
	_, errPeers = c.advertised(o.regions, peers)
	if err := errors.Join(errAPI, errPeers); err != nil {
		return err
	}
	if o.cores > 0 {
		c.env = append(c.env, "GOMAXPROCS="+strconv.Itoa(o.cores))
	}
	for i, address := range own {
		args := []string{
			"node", "--name", nodeNames[i], "--data-dir", filepath.Join(c.dir, nodeNames[i]), "--expect", strconv.Itoa(nodeCount),
			"--listen", address, "--peer-listen", peers[i], "--gossip-listen", gossip[i], "--join", strings.Join(gossip, ","),
		}
		if o.regions != nil {
			args = append(args, "--zone", zoneNames[i], "--master-zones", strings.Join(zoneNames[:], ","),
				"--advertise", farHost, "--gossip-advertise", gossip[i])
		}
		if o.cores > 0 {
			args = append(args, "--debug-listen", c.listeners(debugPurpose)[i])
		}
		if err := c.spawn(nodeNames[i], o.program, append(args, o.nodeFlags...)...); err != nil {
			return err
		}
	}
	return c.await(ctx, func(ctx context.Context) error {
		for _, address := range c.addresses {
			if _, err := fetch(ctx, "http://"+address+"/readyz", ""); err != nil {
				return err
			}
		}
		if o.regions != nil {
			c.addresses[0] = own[0] // the callers' own region needs no proxy
			return checkMastersHome(ctx, own[1])
		}
		return checkMasters(ctx, c.addresses[0])
	})
}

// checkMasters fails until every node is the master of some partitions.
func checkMasters(ctx context.Context, address string) error {
	body, err := fetch(ctx, "http://"+address+"/v1/rebalance", "")
	if err != nil {
		return err
	}
	var view struct{ Members []struct{ Masters int } }
	if err := json.Unmarshal(body, &view); err != nil {
		return err
	}
	masters := 0
	for _, m := range view.Members {
		masters += min(m.Masters, 1)
	}
	if masters < nodeCount {
		return fmt.Errorf("only %d nodes have masters", masters)
	}
	return nil
}

// writeRequest returns an encoded registerpb.WriteRequest.
func writeRequest(value string) []byte {
	request := make([]byte, 0, 1+protowire.SizeBytes(len(value)))
	return protowire.AppendString(protowire.AppendTag(request, 1, protowire.BytesType), value)
}

func dialGo(r *run) (*goclient.Client, error) {
	conn, err := goclient.Dial(r.ctx, r.addresses, goclient.WithTimeout(callTimeout))
	if err == nil {
		r.closeLater(conn.Close)
	}
	return conn, err
}

// writeGo uses the Go client as "ringmaster bench" does: each reply starts its caller's next write.
func writeGo(r *run) error {
	conn, err := dialGo(r)
	if err != nil {
		return err
	}
	for range r.callers {
		r.load.Chain(func(done func(error)) {
			key := strconv.Itoa(r.randomKey())
			call := &messages.Call{Kind: "register", Key: key, Method: "Write", Payload: writeRequest(r.randomValue())}
			conn.Go(call, func(reply *messages.Reply) { done(actors.FromReply(reply)) })
		})
	}
	return nil
}

// writeGoBlocking uses the Go client as most programs do, through a contract.
func writeGoBlocking(r *run) error {
	conn, err := dialGo(r)
	if err != nil {
		return err
	}
	r.startBlocking(func(ctx context.Context, _ int) error {
		return writeRegister(ctx, conn, r.randomKey(), r.randomValue())
	})
	return nil
}

func writeRegister(ctx context.Context, conn *goclient.Client, key int, value string) error {
	_, err := register.Write.Call(ctx, conn, strconv.Itoa(key), &registerpb.WriteRequest{Value: value})
	return err
}

// readGo makes linearizable reads through a contract.
func readGo(r *run) error {
	conn, err := dialGo(r)
	if err != nil {
		return err
	}
	if err := r.fill(func(ctx context.Context, key int) error { return writeRegister(ctx, conn, key, r.randomValue()) }); err != nil {
		return err
	}
	r.startBlocking(func(ctx context.Context, _ int) error {
		reply, err := register.Read.Call(ctx, conn, strconv.Itoa(r.randomKey()), &registerpb.ReadRequest{})
		if err == nil && len(reply.GetValue()) != r.size {
			return fmt.Errorf("a read returned %d bytes", len(reply.GetValue()))
		}
		return err
	})
	return nil
}
