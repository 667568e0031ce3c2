//go:build linux

package main

import (
	"context"
	"math/rand/v2"
	"net"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
)

// In these rows, a call is a broadcast. It ends when all members of its room have it, its sender included.

// pacedRate is the broadcasts per second of each client in the paced rows.
const pacedRate = 20

var (
	enterRoom   = actors.NewCommand[number, *actors.Rights]("room", "Enter")
	leaveRoom   = actors.NewCommand[*actors.Departure, number]("room", "Leave")
	departures  = actors.NewQuery[number, number]("room", "Departures")
	memberCount = actors.NewQuery[number, number]("room", "Members")
	cursor      = actors.NewBroadcast[*wrapperspb.StringValue]("room", "Cursor")

	// padding follows the number of a broadcast, for about 64 bytes.
	padding = strings.Repeat("x", 58)
)

// room counts its departures.
func room() *actors.Behavior {
	return actors.Define("room", actors.Presence(enterRoom, leaveRoom, 10*time.Second), cursor,
		actors.On(enterRoom, func(*actors.Tx[number], number) (*actors.Rights, error) {
			return &actors.Rights{Send: []string{cursor.Name()}, Listen: []string{cursor.Name()}}, nil
		}),
		actors.On(leaveRoom, func(tx *actors.Tx[number], _ *actors.Departure) (number, error) {
			tx.State.Value++
			return tx.State, nil
		}),
		actors.Read(departures, func(v actors.View[number], _ number) (number, error) { return v.State, nil }),
		actors.Read(memberCount, func(v actors.View[number], _ number) (number, error) {
			return wrapperspb.UInt64(uint64(actors.MemberCount(v))), nil
		}),
	)
}

// A dialect has the messages of a system. join takes a room, and publish a room, a number and the padding.
type dialect struct{ hello, join, joined, publish string }

var (
	ringmasterDialect = dialect{
		`{"type":"hello"}`, `{"type":"join","id":1,"kind":"room","key":"%d"}`, "joined",
		`{"type":"broadcast","id":1,"name":"Cursor","data":"%[2]d%[3]s"}`,
	}
	centrifugeDialect = dialect{
		`{"id":1,"connect":{}}`, `{"id":2,"subscribe":{"channel":"%d"}}`, "subscribe",
		`{"id":%[2]d,"publish":{"channel":"%[1]d","data":"%[2]d%[3]s"}}`,
	}
)

// enter connects a client, and starts its join.
func (d dialect) enter(r *run, client, room int) (*socket, error) {
	s, err := dialSocket(r.ctx, r.addresses[client%len(r.addresses)])
	if err != nil {
		return nil, err
	}
	r.closeLater(func() { s.Close() })
	s.send("%s", d.hello)
	s.send(d.join, room)
	return s, nil
}

// fillRooms connects the callers, and returns the function with which each broadcasts.
func (d dialect) fillRooms(r *run) (senders []func(done func(error)), err error) {
	var joins errgroup.Group
	for room := range max(r.callers/r.size, 1) {
		calls := newOpenCalls()
		for range r.size {
			s, err := d.enter(r, len(senders), room)
			if err != nil {
				return nil, err
			}
			joins.Go(func() error {
				err := s.await(d.joined)
				go calls.follow(r, s, []byte(`"data":"`))
				return err
			})
			senders = append(senders, func(done func(error)) { s.send(d.publish, room, calls.add(r.size, done), padding) })
		}
	}
	return senders, joins.Wait()
}

// saturate lets each client send again once its broadcast has arrived.
func (d dialect) saturate(r *run) error {
	senders, err := d.fillRooms(r)
	for _, send := range senders {
		r.load.Chain(send)
	}
	return err
}

// pace lets random clients send, so that those of a room don't send together.
func (d dialect) pace(r *run) error {
	senders, err := d.fillRooms(r)
	if err == nil {
		r.load.Pace(pacedRate*len(senders), func(done func(error)) { senders[rand.IntN(len(senders))](done) })
	}
	return err
}

// centrifuge collects messages for as long as Ringmaster does, which is faster than its default.
var centrifuge = &system{name: "Centrifuge", forks: true, start: func(ctx context.Context, o options, c *cluster) error {
	redis := c.listeners(1)[0]
	host, port, _ := net.SplitHostPort(redis)
	if err := c.spawnListener(ctx, redis, "redis", o.redis, "--bind", host, "--port", port, "--save", "", "--dir", c.dir); err != nil {
		return err
	}
	c.addresses = c.listeners(0)
	for i, address := range c.addresses {
		if err := c.spawnListener(ctx, address, nodeNames[i], o.centrifuge, "-write-delay", "30ms", address, redis); err != nil {
			return err
		}
	}
	return nil
}}

// spawnListener starts a server, and waits until it accepts connections.
func (c *cluster) spawnListener(ctx context.Context, address, name, program string, args ...string) error {
	if err := c.spawn(name, program, args...); err != nil {
		return err
	}
	return c.await(ctx, func(ctx context.Context) error {
		conn, err := (&net.Dialer{}).DialContext(ctx, "tcp", address)
		if err == nil {
			conn.Close()
		}
		return err
	})
}
