//go:build linux

package main

import (
	"context"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"net/netip"
	"os"
	"strconv"
	"strings"

	"github.com/asynkron/protoactor-go/actor"
	virtual "github.com/asynkron/protoactor-go/cluster"
	"github.com/asynkron/protoactor-go/cluster/identitylookup/disthash"
	"github.com/asynkron/protoactor-go/remote"
	"google.golang.org/protobuf/types/known/wrapperspb"
)

var protoactor = &system{name: "Proto.Actor", start: startProtoactorAs("member")}

// memberReady is what a member prints when it serves.
const memberReady = "the member is ready"

// fixedMembers is a cluster provider for members whose addresses are known. An address is also its member's ID.
type fixedMembers []string

func (addresses fixedMembers) StartMember(c *virtual.Cluster) error {
	var members virtual.Members
	for _, address := range addresses {
		at := netip.MustParseAddrPort(address)
		members = append(members, &virtual.Member{Id: address, Host: at.Addr().String(), Port: int32(at.Port()), Kinds: []string{"busy"}})
	}
	c.MemberList.UpdateClusterTopology(members)
	return nil
}

func (addresses fixedMembers) StartClient(c *virtual.Cluster) error { return addresses.StartMember(c) }

func (fixedMembers) Shutdown(bool) error { return nil }

func quietActorSystem() *actor.ActorSystem {
	return actor.NewActorSystem(actor.WithLoggerFactory(func(*actor.ActorSystem) *slog.Logger { return slog.New(slog.DiscardHandler) }))
}

func (addresses fixedMembers) cluster(own string, kinds ...*virtual.Kind) *virtual.Cluster {
	s := quietActorSystem()
	s.ID = own
	at := netip.MustParseAddrPort(own)
	listen := remote.Configure(at.Addr().String(), int(at.Port()))
	return virtual.New(s, virtual.Configure("bench", addresses, disthash.New(), listen, virtual.WithKinds(kinds...)))
}

// protoactorMember runs this program as a member whose virtual actors have the slow handler or ask another, and keep no state.
func protoactorMember(own string, all fixedMembers) {
	all.cluster(own, virtual.NewKind("busy", actor.PropsFromFunc(func(ctx actor.Context) {
		switch m := ctx.Message().(type) {
		case number:
			ctx.Respond(wrapperspb.UInt64(compute(m.GetValue())))
		case text:
			// The asked grains ask none, because a grain blocks while it waits.
			asked := "asked" + strconv.Itoa(rand.IntN(askedPlayers))
			if reply, err := virtual.GetCluster(ctx.ActorSystem()).Request(asked, "busy", wrapperspb.UInt64(0)); err == nil {
				ctx.Respond(reply)
			}
		}
	}))).StartMember()
	fmt.Println(memberReady)
	select {}
}

// startProtoactorAs returns the start of a system whose nodes are this program with a subcommand.
func startProtoactorAs(subcommand string) func(context.Context, options, *cluster) error {
	return func(ctx context.Context, _ options, c *cluster) error { return startProtoactor(ctx, subcommand, c) }
}

func startProtoactor(ctx context.Context, subcommand string, c *cluster) error {
	self, err := os.Executable()
	if err != nil {
		return err
	}
	c.addresses = c.listeners(0)
	for i, address := range c.addresses {
		if err := c.spawn(nodeNames[i], self, append([]string{subcommand, address}, c.addresses...)...); err != nil {
			return err
		}
	}
	return c.await(ctx, func(context.Context) error {
		for _, name := range nodeNames {
			if !strings.Contains(c.log(name), memberReady) {
				return fmt.Errorf("%s is not ready", name)
			}
		}
		return nil
	})
}

// dialProtoactor returns a function that calls a grain.
func dialProtoactor(r *run) func(key string, request any) error {
	conn := fixedMembers(r.addresses).cluster("127.0.0.1:0")
	conn.StartClient()
	r.closeLater(func() { conn.Remote.Shutdown(false) })
	return func(key string, request any) error {
		reply, err := conn.Request(key, "busy", request)
		if _, ok := reply.(number); err == nil && !ok {
			return fmt.Errorf("%s answered with %T", key, reply)
		}
		return err
	}
}

func computeOnProtoactor(r *run) error {
	call := dialProtoactor(r)
	startBusy(r, func(_ context.Context, key string, steps number) error { return call(key, steps) })
	return nil
}

func askOnProtoactor(r *run) error {
	call := dialProtoactor(r)
	r.startBlocking(func(context.Context, int) error {
		return call(strconv.Itoa(r.randomKey()), wrapperspb.String(r.randomValue()))
	})
	return nil
}
