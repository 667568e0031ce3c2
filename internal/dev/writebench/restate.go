//go:build linux

package main

import (
	"context"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"golang.org/x/sync/errgroup"
)

var restate = &system{name: "Restate", start: startRestate}

const restateConfig = `node-name = %q
force-node-id = %d
base-dir = %q
listen-mode = "tcp"
bind-ip = "127.0.0.1"
bind-port = %s
advertised-host = "127.0.0.1"
auto-provision = %t
default-replication = 3
disable-telemetry = true
log-filter = "warn"
[metadata-client]
addresses = ["http://%s"]
[admin]
bind-address = %q
[ingress]
bind-address = %q
`

func startRestate(ctx context.Context, o options, c *cluster) error {
	version, err := exec.CommandContext(ctx, o.restate, "--version").Output()
	if err != nil {
		return err
	}
	c.version = strings.TrimSpace(strings.TrimPrefix(string(version), "restate-server"))
	c.addresses = c.listeners(0)
	peers := c.listeners(1)
	admins := c.listeners(2)
	handler := c.listeners(3)[0]
	for i, address := range c.addresses {
		_, port, _ := net.SplitHostPort(peers[i])
		dir := filepath.Join(c.dir, nodeNames[i])
		config := fmt.Appendf(nil, restateConfig, nodeNames[i], i+1, dir, port,
			i == 0, strings.Join(peers, `", "http://`), admins[i], address)
		if err := os.WriteFile(dir+".toml", config, 0o600); err != nil {
			return err
		}
		if err := c.spawn(nodeNames[i], o.restate, "--no-logo", "--config-file", dir+".toml"); err != nil {
			return err
		}
	}
	if err := c.spawn("handler", o.restateHandler, handler); err != nil {
		return err
	}
	// After one request has given up, the others don't wait any longer.
	group, ctx := errgroup.WithContext(ctx)
	post := func(url, body string) error {
		return c.await(ctx, func(ctx context.Context) error {
			_, err := fetch(ctx, url, body)
			return err
		})
	}
	if err := post("http://"+admins[0]+"/deployments", `{"uri":"http://`+handler+`"}`); err != nil {
		return err
	}
	// These many keys very likely reach each of Restate's 24 partitions, through each node.
	group.SetLimit(32)
	for key := range 300 {
		group.Go(func() error {
			return post(fmt.Sprintf("http://%s/Counter/ready%d/Add", c.addresses[key%nodeCount], key), addOne)
		})
	}
	return group.Wait()
}
