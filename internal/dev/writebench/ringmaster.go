//go:build linux

package main

import (
	"context"
	"encoding/json"
	"fmt"
	"path/filepath"
	"strconv"
	"strings"
	"sync"

	"google.golang.org/protobuf/encoding/protowire"

	goclient "github.com/ringmaster/ringmaster/cluster/client"
	"github.com/ringmaster/ringmaster/examples/register"
	"github.com/ringmaster/ringmaster/examples/register/registerpb"
	"github.com/ringmaster/ringmaster/messages"
)

var ringmaster = &system{name: "Ringmaster", start: startRingmaster}

func startRingmaster(ctx context.Context, o options, c *cluster) error {
	c.addresses = c.listeners(0)
	peers, gossip := c.listeners(1), c.listeners(2)
	for i, address := range c.addresses {
		args := []string{
			"node", "--name", nodeNames[i], "--data-dir", filepath.Join(c.dir, nodeNames[i]), "--expect", strconv.Itoa(nodeCount),
			"--listen", address, "--peer-listen", peers[i], "--gossip-listen", gossip[i], "--join", strings.Join(gossip, ","),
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

// writeGo uses the Go client as "ringmaster bench" does: each reply starts its caller's next write.
func writeGo(ctx context.Context, addresses []string, callers []*caller) error {
	conn, err := goclient.Dial(ctx, addresses, goclient.WithTimeout(callTimeout))
	if err != nil {
		return err
	}
	ended := make(chan error, len(callers))
	var running sync.WaitGroup
	defer running.Wait()
	defer conn.Close()
	for _, c := range callers {
		var replied func(*messages.Reply)
		end := func(err error) {
			ended <- err
			running.Done()
		}
		write := func() {
			if key, value, ok := c.next(); ok {
				conn.Go(&messages.Call{Kind: "register", Key: strconv.Itoa(key), Method: "Write", Payload: writeRequest(value)}, replied)
			} else {
				end(nil)
			}
		}
		replied = func(reply *messages.Reply) {
			if reply.GetCode() != messages.Code_CODE_OK {
				end(fmt.Errorf("%v: %s", reply.GetCode(), reply.GetMessage()))
				return
			}
			c.done()
			write()
		}
		running.Add(1)
		write()
	}
	for range callers {
		select {
		case err := <-ended:
			if err != nil {
				return err
			}
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	return nil
}

// writeGoBlocking uses the Go client as most programs do, through a contract.
func writeGoBlocking(ctx context.Context, addresses []string, callers []*caller) error {
	conn, err := goclient.Dial(ctx, addresses)
	if err != nil {
		return err
	}
	defer conn.Close()
	return runBlocking(ctx, callers, func(ctx context.Context, _, key int, value string) error {
		_, err := register.Write.Call(ctx, conn, strconv.Itoa(key), &registerpb.WriteRequest{Value: value})
		return err
	})
}
