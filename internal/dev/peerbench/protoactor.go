package main

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"net"
	"os"
	"os/exec"
	"strconv"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/asynkron/protoactor-go/cluster"
	"github.com/asynkron/protoactor-go/cluster/identitylookup/disthash"
	"github.com/asynkron/protoactor-go/remote"
	"google.golang.org/protobuf/types/known/wrapperspb"
)

const loopback = "127.0.0.1"

// fixedMembers is a cluster provider for members whose ports are known.
type fixedMembers []string

func (ports fixedMembers) StartMember(c *cluster.Cluster) error {
	var members cluster.Members
	for _, port := range ports {
		n, err := strconv.Atoi(port)
		if err != nil {
			return err
		}
		members = append(members, &cluster.Member{Id: port, Host: loopback, Port: int32(n), Kinds: []string{"busy"}})
	}
	c.MemberList.UpdateClusterTopology(members)
	return nil
}

func (ports fixedMembers) StartClient(c *cluster.Cluster) error { return ports.StartMember(c) }

func (fixedMembers) Shutdown(bool) error { return nil }

func (ports fixedMembers) cluster(own string, kinds ...*cluster.Kind) *cluster.Cluster {
	s := actor.NewActorSystem(actor.WithLoggerFactory(func(*actor.ActorSystem) *slog.Logger { return slog.New(slog.DiscardHandler) }))
	s.ID = own
	port, _ := strconv.Atoi(own) // the client has a name, and takes any port
	return cluster.New(s, cluster.Configure("bench", ports, disthash.New(), remote.Configure(loopback, port), cluster.WithKinds(kinds...)))
}

// protoactorMember runs a member until its input ends. Its arguments are its own port and
// those of all members. It closes its output when it is ready.
func protoactorMember(args []string) {
	fixedMembers(args[1:]).cluster(args[0], cluster.NewKind("busy", actor.PropsFromFunc(func(ctx actor.Context) {
		if steps, ok := ctx.Message().(number); ok {
			ctx.Respond(wrapperspb.UInt64(compute(steps.GetValue())))
		}
	}))).StartMember()
	_ = os.Stdout.Close()
	_, _ = io.Copy(io.Discard, os.Stdin)
}

// protoactor is three members and a client.
type protoactor struct {
	members []*exec.Cmd
	client  *cluster.Cluster
}

func startProtoactor(ctx context.Context, program string) (system, error) {
	p := &protoactor{}
	var ports fixedMembers
	for range 3 {
		l, err := net.Listen("tcp", loopback+":0")
		if err != nil {
			return p, err
		}
		ports = append(ports, strconv.Itoa(l.Addr().(*net.TCPAddr).Port))
		_ = l.Close()
	}
	var outputs []io.Reader
	for _, port := range ports {
		member := exec.CommandContext(ctx, program, append([]string{"member", port}, ports...)...)
		output, err := member.StdoutPipe()
		if err == nil {
			_, err = member.StdinPipe()
		}
		if err == nil {
			err = member.Start()
		}
		if err != nil {
			return p, err
		}
		p.members, outputs = append(p.members, member), append(outputs, output)
	}
	if _, err := io.Copy(io.Discard, io.MultiReader(outputs...)); err != nil {
		return p, err
	}
	p.client = ports.cluster("client")
	p.client.StartClient()
	return p, await(ctx, func() bool { return p.call(ctx, "first", 0) == nil })
}

func (p *protoactor) call(_ context.Context, key string, steps uint64) error {
	reply, err := p.client.Request(key, "busy", wrapperspb.UInt64(steps))
	if _, ok := reply.(number); err == nil && !ok {
		return fmt.Errorf("%s answered with %T", key, reply)
	}
	return err
}

func (p *protoactor) close() {
	if p.client != nil {
		p.client.Remote.Shutdown(false)
	}
	for _, member := range p.members {
		_ = member.Process.Kill() // it may have ended
		_ = member.Wait()
	}
}
