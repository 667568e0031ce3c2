//go:build linux

package main

import (
	"context"
	"fmt"
	"net/netip"
	"strconv"
	"strings"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/asynkron/protoactor-go/remote"

	"github.com/ringmaster/ringmaster/examples/savina/programs"
	pb "github.com/ringmaster/ringmaster/examples/savina/savinapb"
)

// This file has the programs of examples/savina for Proto.Actor's package remote, with the same messages and results.
// Actor n of a run is on node n mod 3. The driver spawns them before it starts the clock, and is their judge.

var protoactorRemote = &system{name: "Proto.Actor", start: startProtoactorAs("remote")}

// A remoteProgram has its actors' behavior, their number, and the range of those that get a Start.
type remoteProgram struct {
	behavior func(*remoteActor) actor.ReceiveFunc
	actors   int32
	from, to int32
}

const remoteBuffer = programs.Producers + programs.Consumers

var remotePrograms = map[string]remoteProgram{
	"pingpong":     {remotePingPong, 2, 0, 1},
	"ring":         {remoteRing, programs.RingSize, 0, 1},
	"counting":     {remoteCounting, 2, 0, 1},
	"philosophers": {remotePhilosophers, programs.Seats + 1, 0, programs.Seats},
	"buffer":       {remoteBoundedBuffer, remoteBuffer + 1, remoteBuffer, remoteBuffer + 1},
	"skynet":       {remoteSkynet, programs.Branches + 1, 0, 1},
}

func startRemote(own string, options ...remote.ConfigOption) (*actor.ActorSystem, *remote.Remote) {
	s := quietActorSystem()
	at := netip.MustParseAddrPort(own)
	r := remote.NewRemote(s, remote.Configure(at.Addr().String(), int(at.Port()), options...))
	r.Start()
	return s, r
}

// remoteMember runs this program as a node on which the driver can spawn actors.
func remoteMember(own string, nodes []string) {
	var kinds []*remote.Kind
	for name, p := range remotePrograms {
		kinds = append(kinds, remote.NewKind(name, actor.PropsFromProducer(func() actor.Actor {
			a := &remoteActor{nodes: nodes, peers: map[int32]*actor.PID{}}
			a.receive = p.behavior(a)
			return a
		})))
	}
	startRemote(own, remote.WithKinds(kinds...))
	fmt.Println(memberReady)
	select {}
}

func savinaOnProtoactor(r *run) (savinaRunner, error) {
	s, conn := startRemote("127.0.0.1:0")
	r.closeLater(func() { conn.Shutdown(false) })
	reports := make(chan int64, programs.Consumers)
	judge := s.Root.Spawn(actor.PropsFromFunc(func(c actor.Context) {
		if m, ok := c.Message().(*pb.Sum); ok {
			reports <- m.GetValue()
		}
	}))
	return func(j savinaJob, name string) (func(context.Context) error, error) {
		p := remotePrograms[j.Name]
		var all []*actor.PID
		for n := range p.actors {
			spawned, err := conn.SpawnNamed(r.addresses[n%nodeCount], programs.Key(name, n), j.Name, callTimeout)
			if err != nil {
				return nil, err
			}
			all = append(all, spawned.GetPid())
			if err := s.Root.RequestFuture(all[n], judge, callTimeout).Wait(); err != nil {
				return nil, err
			}
		}
		return func(ctx context.Context) error {
			for _, pid := range all[p.from:p.to] {
				s.Root.Send(pid, &pb.Start{Size: j.size})
			}
			return awaitReports(ctx, j, reports)
		}, nil
	}, nil
}

func awaitReports(ctx context.Context, j savinaJob, reports <-chan int64) error {
	var sum int64
	for range j.Reports {
		select {
		case value := <-reports:
			sum += value
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
	if want := j.Expected(j.size); sum != want {
		return fmt.Errorf("the sum is %d, want %d", sum, want)
	}
	return nil
}

// A remoteActor knows the other actors of its run. Its first message is its judge.
type remoteActor struct {
	nodes   []string
	receive actor.ReceiveFunc
	judge   *actor.PID
	// prefix is the start of the IDs of the run's actors.
	prefix string
	number int32
	peers  map[int32]*actor.PID
}

func (a *remoteActor) Receive(c actor.Context) {
	judge, ok := c.Message().(*actor.PID)
	if !ok {
		a.receive(c)
		return
	}
	a.judge = judge
	a.prefix, _, _ = strings.Cut(c.Self().GetId(), ":")
	a.number = numberOf(c.Self())
	c.Respond(&pb.Empty{})
}

func numberOf(pid *actor.PID) int32 {
	_, digits, _ := strings.Cut(pid.GetId(), ":")
	n, _ := strconv.ParseInt(digits, 10, 32) // programs.Key has made it
	return int32(n)
}

func (a *remoteActor) peer(n int32) *actor.PID {
	if a.peers[n] == nil {
		a.peers[n] = actor.NewPID(a.nodes[n%nodeCount], programs.Key(a.prefix, n))
	}
	return a.peers[n]
}

func (a *remoteActor) report(c actor.Context, sum int64) { c.Send(a.judge, &pb.Sum{Value: sum}) }

func remotePingPong(a *remoteActor) actor.ReceiveFunc {
	var size, pings, sum int64
	return func(c actor.Context) {
		switch m := c.Message().(type) {
		case *pb.Start:
			size = m.GetSize()
			c.Send(a.peer(1), &pb.Empty{})
		case *pb.Empty:
			pings++
			c.Send(a.peer(0), &pb.Count{Value: pings})
		case *pb.Count:
			pings++
			sum += m.GetValue()
			if pings < size {
				c.Send(a.peer(1), &pb.Empty{})
			} else {
				a.report(c, sum)
			}
		}
	}
}

func remoteRing(a *remoteActor) actor.ReceiveFunc {
	var visits int64
	pass := func(c actor.Context, hopsLeft, sum int64) {
		visits++
		if hopsLeft == 0 {
			a.report(c, sum+visits)
			return
		}
		c.Send(a.peer((a.number+1)%programs.RingSize), &pb.Token{HopsLeft: hopsLeft - 1, Sum: sum + visits})
	}
	return func(c actor.Context) {
		switch m := c.Message().(type) {
		case *pb.Start:
			pass(c, m.GetSize()-1, 0)
		case *pb.Token:
			pass(c, m.GetHopsLeft(), m.GetSum())
		}
	}
}

func remoteCounting(a *remoteActor) actor.ReceiveFunc {
	var count int64
	return func(c actor.Context) {
		switch m := c.Message().(type) {
		case *pb.Start:
			for range m.GetSize() {
				c.Send(a.peer(1), &pb.Increment{})
			}
			c.Send(a.peer(1), &pb.Empty{})
		case *pb.Increment:
			count++
		case *pb.Empty:
			c.Send(a.peer(0), &pb.Count{Value: count})
		case *pb.Count:
			a.report(c, m.GetValue())
		}
	}
}

func remotePhilosophers(a *remoteActor) actor.ReceiveFunc {
	arbitrate := remoteArbitrator(a)
	var mealsLeft, sum int64
	return func(c actor.Context) {
		if a.number == programs.Seats {
			arbitrate(c)
			return
		}
		switch m := c.Message().(type) {
		case *pb.Start:
			mealsLeft = m.GetSize()
		case *pb.Forks:
			mealsLeft--
			sum += m.GetLeft() + m.GetRight() + 2
			c.Request(a.peer(programs.Seats), &pb.Forks{Left: m.GetLeft() + 1, Right: m.GetRight() + 1})
		default:
			return
		}
		if mealsLeft > 0 {
			c.Request(a.peer(programs.Seats), &pb.Empty{})
		} else {
			a.report(c, sum)
		}
	}
}

func remoteArbitrator(a *remoteActor) actor.ReceiveFunc {
	var taken [programs.Seats]bool
	var uses [programs.Seats]int64
	var hungry []int32
	return func(c actor.Context) {
		switch m := c.Message().(type) {
		case *pb.Empty:
			hungry = append(hungry, numberOf(c.Sender()))
		case *pb.Forks:
			left := numberOf(c.Sender())
			right := (left + 1) % programs.Seats
			taken[left], taken[right] = false, false
			uses[left] = m.GetLeft()
			uses[right] = m.GetRight()
		}
		waiting := hungry[:0]
		for _, left := range hungry {
			right := (left + 1) % programs.Seats
			if taken[left] || taken[right] {
				waiting = append(waiting, left)
				continue
			}
			taken[left], taken[right] = true, true
			c.Send(a.peer(left), &pb.Forks{Left: uses[left], Right: uses[right]})
		}
		hungry = waiting
	}
}

// remoteBoundedBuffer asks a producer with an Empty, and stops a consumer with a Sum.
func remoteBoundedBuffer(a *remoteActor) actor.ReceiveFunc {
	manage := remoteBufferManager(a)
	var made, sum int64
	return func(c actor.Context) {
		if a.number == remoteBuffer {
			manage(c)
			return
		}
		switch m := c.Message().(type) {
		case *pb.Empty:
			made++
			c.Request(a.peer(remoteBuffer), &pb.Item{Number: made})
		case *pb.Item:
			sum += m.GetNumber()
			c.Request(a.peer(remoteBuffer), &pb.Empty{})
		case *pb.Sum:
			a.report(c, sum)
		}
	}
}

func remoteBufferManager(a *remoteActor) actor.ReceiveFunc {
	var size int64
	var items []int64
	var producers, consumers []int32
	reserved := 0
	return func(c actor.Context) {
		switch m := c.Message().(type) {
		case *pb.Start:
			size = m.GetSize()
			for i := range int32(programs.Producers) {
				producers = append(producers, i)
			}
			for i := range int32(programs.Consumers) {
				consumers = append(consumers, programs.Producers+i)
			}
		case *pb.Item:
			reserved--
			items = append(items, m.GetNumber())
			if m.GetNumber() < size {
				producers = append(producers, numberOf(c.Sender()))
			}
		case *pb.Empty:
			consumers = append(consumers, numberOf(c.Sender()))
		default:
			return
		}
		for ; len(items) > 0 && len(consumers) > 0; items, consumers = items[1:], consumers[1:] {
			c.Send(a.peer(consumers[0]), &pb.Item{Number: items[0]})
		}
		for ; len(producers) > 0 && len(items)+reserved < programs.Capacity; producers = producers[1:] {
			c.Send(a.peer(producers[0]), &pb.Empty{})
			reserved++
		}
		if reserved == 0 && len(consumers) == programs.Consumers {
			for _, consumer := range consumers {
				c.Send(a.peer(consumer), &pb.Sum{})
			}
		}
	}
}

// remoteSkynet spreads only the root's children over the nodes. Each spawns its subtree on its own node, as is usual in Proto.Actor.
func remoteSkynet(a *remoteActor) actor.ReceiveFunc {
	b := &branch{}
	return func(c actor.Context) {
		m, ok := c.Message().(*pb.Start)
		if !ok {
			b.Receive(c)
			return
		}
		b.parent = a.judge
		for _, part := range programs.Parts(&pb.Range{Size: m.GetSize()}) {
			b.missing++
			c.Request(a.peer(b.missing), part)
		}
	}
}

// A branch is an actor of Skynet.
type branch struct {
	parent  *actor.PID
	missing int32
	sum     int64
}

func (b *branch) Receive(c actor.Context) {
	switch m := c.Message().(type) {
	case *pb.Range:
		b.parent = c.Sender()
		if m.GetSize() == 1 {
			b.sum = m.GetFirst()
			break
		}
		props := actor.PropsFromProducer(func() actor.Actor { return &branch{} })
		for _, part := range programs.Parts(m) {
			b.missing++
			c.Request(c.Spawn(props), part)
		}
	case *pb.Sum:
		b.missing--
		b.sum += m.GetValue()
	default:
		return
	}
	if b.missing == 0 {
		c.Send(b.parent, &pb.Sum{Value: b.sum})
		c.Stop(c.Self())
	}
}
