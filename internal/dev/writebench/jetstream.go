//go:build linux

package main

import (
	"bytes"
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"

	"github.com/nats-io/nats.go"
)

// jetStream is three servers of NATS with one stream, which has three replicas and syncs each write.
var jetStream = &system{name: "JetStream", start: startJetStream}

const (
	natsConfig = `server_name: %s
listen: %s
jetstream { store_dir: %q, sync_interval: always }
cluster { name: bench, listen: %s, routes: [nats://%s] }
`
	streamConfig = `{"name": "sends", "subjects": ["sends.>"], "storage": "file", "num_replicas": 3}`
)

func startJetStream(ctx context.Context, o options, c *cluster) error {
	c.addresses = c.listeners(0)
	routes := c.listeners(1)
	for i, name := range nodeNames {
		data := filepath.Join(c.dir, name)
		config := fmt.Appendf(nil, natsConfig, name, c.addresses[i], data, routes[i], strings.Join(routes, ", nats://"))
		if err := os.WriteFile(data+".conf", config, 0o600); err != nil {
			return err
		}
		if err := c.spawn(name, o.nats, "-c", data+".conf"); err != nil {
			return err
		}
	}
	return c.await(ctx, func(ctx context.Context) error {
		conn, err := nats.Connect(c.addresses[0])
		if err != nil {
			return err
		}
		defer conn.Close()
		c.version = conn.ConnectedServerVersion()
		return askJetStream(ctx, conn, "$JS.API.STREAM.CREATE.sends", streamConfig)
	})
}

func askJetStream(ctx context.Context, conn *nats.Conn, subject, body string) error {
	reply, err := conn.RequestWithContext(ctx, subject, []byte(body))
	if err == nil && bytes.Contains(reply.Data, []byte(`"error":`)) {
		return fmt.Errorf("%s: %s", subject, reply.Data)
	}
	return err
}

// priceOnJetStream publishes messages, and waits until each is stored. Nothing consumes them.
func priceOnJetStream(r *run, o options) (pricer, error) {
	publish := func(ctx context.Context, conn *nats.Conn) error {
		ctx, cancel := context.WithTimeout(ctx, callTimeout)
		defer cancel()
		return askJetStream(ctx, conn, fmt.Sprint("sends.", rand.IntN(relays)), "200")
	}
	var conns []*nats.Conn
	for _, address := range r.addresses {
		conn, err := nats.Connect(address)
		if err != nil {
			return nil, err
		}
		r.closeLater(conn.Close)
		conns = append(conns, conn)
		// This server may not know the stream's leader yet.
		if err := r.cluster.await(r.ctx, func(ctx context.Context) error { return publish(ctx, conn) }); err != nil {
			return nil, err
		}
	}
	return func(effect) (result, error) {
		callers := startCallers(r, func() error { return publish(r.ctx, conns[rand.IntN(len(conns))]) })
		defer callers.Stop(r.ctx)
		callers.Wait(o.warmup)
		return r.timed(func() (int64, error) { return callers.Measure(o.duration).Calls(), nil })
	}, nil
}
