//go:build linux

package main

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"path/filepath"
	"strconv"
	"strings"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
)

var etcd = &system{name: "etcd", start: startEtcd}

func startEtcd(ctx context.Context, o options, c *cluster) error {
	addresses := c.listeners(0)
	peers := c.listeners(1)
	far, err := c.advertised(o.regions, peers)
	if err != nil {
		return err
	}
	var members []string
	for i, peer := range far {
		members = append(members, nodeNames[i]+"=http://"+peer)
	}
	for i, address := range addresses {
		err := c.spawn(nodeNames[i], o.etcd, "--name", nodeNames[i], "--data-dir", filepath.Join(c.dir, nodeNames[i]),
			"--listen-client-urls", "http://"+address, "--advertise-client-urls", "http://"+address,
			"--listen-peer-urls", "http://"+peers[i], "--initial-advertise-peer-urls", "http://"+far[i],
			"--initial-cluster", strings.Join(members, ","), "--log-level", "error",
			// etcd keeps every revision, so a long run of large values exceeds the default quota.
			"--quota-backend-bytes", strconv.FormatInt(8<<30, 10))
		if err != nil {
			return err
		}
	}
	// Clients call the leader, which saves etcd the forwarding.
	return c.await(ctx, func(ctx context.Context) error {
		var first string
		for i, address := range addresses {
			body, err := fetch(ctx, "http://"+address+"/v3/maintenance/status", "{}")
			if err != nil {
				return err
			}
			var status struct {
				Leader, Version string
				Header          struct {
					Member string `json:"member_id"`
				}
			}
			if err := json.Unmarshal(body, &status); err != nil {
				return err
			}
			first = cmp.Or(first, status.Header.Member)
			switch {
			case status.Leader != status.Header.Member:
			case o.regions != nil && i > 0:
				_, err := fetch(ctx, "http://"+address+"/v3/maintenance/transfer-leadership", `{"targetID":"`+first+`"}`)
				return errors.Join(err, errors.New("the leader is not in the first region"))
			default:
				c.addresses, c.version = []string{address}, status.Version
			}
		}
		if c.addresses == nil {
			return errors.New("no leader")
		}
		return nil
	})
}

func dialEtcd(r *run) (conns []*clientv3.Client, err error) {
	for range connections {
		conn, err := clientv3.New(clientv3.Config{Endpoints: r.addresses, Logger: zap.NewNop()})
		if err != nil {
			return nil, err
		}
		r.closeLater(func() { _ = conn.Close() })
		conns = append(conns, conn)
	}
	return conns, nil
}

func writeEtcd(r *run) error {
	conns, err := dialEtcd(r)
	if err != nil {
		return err
	}
	r.startBlocking(func(ctx context.Context, caller int) error {
		_, err := conns[caller%len(conns)].Put(ctx, strconv.Itoa(r.randomKey()), r.randomValue())
		return err
	})
	return nil
}

// readEtcd makes linearizable reads, which are etcd's default.
func readEtcd(r *run) error {
	conns, err := dialEtcd(r)
	if err != nil {
		return err
	}
	err = r.fill(func(ctx context.Context, key int) error {
		_, err := conns[key%len(conns)].Put(ctx, strconv.Itoa(key), r.randomValue())
		return err
	})
	if err != nil {
		return err
	}
	r.startBlocking(func(ctx context.Context, caller int) error {
		reply, err := conns[caller%len(conns)].Get(ctx, strconv.Itoa(r.randomKey()))
		if err == nil && len(reply.Kvs) != 1 {
			return fmt.Errorf("a read returned %d values", len(reply.Kvs))
		}
		return err
	})
	return nil
}
