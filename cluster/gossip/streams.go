package gossip

import (
	"bytes"
	"context"
	"errors"
	"net"
	"sync"
	"time"

	"github.com/hashicorp/memberlist"

	"github.com/ringmaster/ringmaster/internal/sched"
	"github.com/ringmaster/ringmaster/messages"
)

// Every gossip stream starts with
//
//	"RMGO" | length (2 bytes, big endian) | messages.GossipHello
//
// from the dialer, and the same frame with a messages.GossipVerdict from the accepter.
// memberlist alone would only close the connection after a wrong key or another cluster.
const (
	helloMagic    = "RMGO"
	helloMax      = 2048
	helloProtocol = 1
	nonceSize     = 16
	instanceSize  = 16

	// acceptingMax limits the streams that have not sent their hello yet, so that idle
	// connections cannot exhaust the node.
	acceptingMax = 64
)

// streams is memberlist's transport with our hello at the start of each stream.
type streams struct {
	sockets
	keyring   *memberlist.Keyring
	clusterID func() string
	instance  []byte
	timeout   time.Duration
	// refused is called for streams that were refused here.
	refused func(from string, err error)
	// metCluster and reached are those of Config.
	metCluster func(clusterID, address string)
	reached    func(nodeID string, local net.Addr)
	// self is this node's own record. rivalOf returns another process with the node ID of the
	// sender of a hello. checkRival checks the rival that another node reported.
	self       func() record
	rivalOf    func(h *messages.GossipHello) *messages.Member
	checkRival func(rival *messages.Member) error
	// intercept injects faults; nil: none.
	intercept func(address string) (drop bool, delay time.Duration)

	ctx    context.Context
	cancel context.CancelFunc
	out    chan net.Conn
	slots  chan struct{}
	// taking waits for take, and accepting for the goroutines of new streams.
	taking, accepting sync.WaitGroup

	// mu guards dialErrors: why the newest dial of an address failed. memberlist returns
	// errors as text only.
	mu         sync.Mutex
	dialErrors map[string]error
}

var _ memberlist.NodeAwareTransport = (*streams)(nil)

// start accepts streams.
func (s *streams) start() {
	s.ctx, s.cancel = context.WithCancel(context.Background())
	s.out = make(chan net.Conn)
	s.slots = make(chan struct{}, acceptingMax)
	s.dialErrors = make(map[string]error)
	s.taking.Go(s.take)
}

func (s *streams) take() {
	for {
		select {
		case conn := <-s.sockets.StreamCh():
			select {
			case s.slots <- struct{}{}:
				s.accepting.Go(func() {
					s.accept(conn)
					<-s.slots
				})
			default:
				conn.Close()
			}
		case <-s.ctx.Done():
			return
		}
	}
}

// StreamCh implements memberlist.Transport.
func (s *streams) StreamCh() <-chan net.Conn { return s.out }

// Shutdown implements memberlist.Transport.
func (s *streams) Shutdown() error {
	// take drains what the listener still returns.
	err := s.sockets.Shutdown()
	s.cancel()
	s.taking.Wait()
	s.accepting.Wait()
	return err
}

// DialTimeout implements memberlist.Transport.
func (s *streams) DialTimeout(address string, timeout time.Duration) (net.Conn, error) {
	return s.DialAddressTimeout(memberlist.Address{Addr: address}, timeout)
}

// dialErrorsMax limits the recorded errors. Nothing takes those of memberlist's own dials, such as to a node that is gone.
const dialErrorsMax = 1024

// DialAddressTimeout implements memberlist.NodeAwareTransport.
func (s *streams) DialAddressTimeout(a memberlist.Address, timeout time.Duration) (net.Conn, error) {
	conn, err := s.dial(a.Addr, timeout)
	s.mu.Lock()
	defer s.mu.Unlock()
	if err != nil {
		if len(s.dialErrors) >= dialErrorsMax {
			clear(s.dialErrors)
		}
		s.dialErrors[a.Addr] = err
		return nil, err
	}
	delete(s.dialErrors, a.Addr)
	return conn, nil
}

// WriteTo implements memberlist.Transport.
func (s *streams) WriteTo(packet []byte, address string) (time.Time, error) {
	return s.WriteToAddress(packet, memberlist.Address{Addr: address})
}

// WriteToAddress implements memberlist.NodeAwareTransport.
func (s *streams) WriteToAddress(packet []byte, a memberlist.Address) (time.Time, error) {
	if s.intercept == nil {
		return s.sockets.WriteToAddress(packet, a)
	}
	drop, delay := s.intercept(a.Addr)
	switch {
	case drop:
	case delay == 0:
		return s.sockets.WriteToAddress(packet, a)
	default:
		packet = bytes.Clone(packet)
		// A late packet may as well be lost, as after the node has stopped.
		time.AfterFunc(delay, func() { _, _ = s.sockets.WriteToAddress(packet, a) })
	}
	return time.Now(), nil
}

var errIntercepted = errors.New("fault injected")

// dialError returns why the newest dial of an address failed, or nil.
func (s *streams) dialError(address string) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	err := s.dialErrors[address]
	delete(s.dialErrors, address)
	return err
}

func (s *streams) dial(address string, timeout time.Duration) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(s.ctx, timeout)
	defer cancel()
	if s.intercept != nil {
		if drop, delay := s.intercept(address); drop {
			return nil, errIntercepted
		} else if delay > 0 {
			if err := sched.Sleep(ctx, delay); err != nil {
				return nil, err
			}
		}
	}
	conn, err := sched.Dial(ctx, "tcp", address)
	if err != nil {
		return nil, err
	}
	release := context.AfterFunc(ctx, func() { conn.Close() })
	err = s.introduce(conn, address)
	if !release() && err == nil {
		err = context.Cause(ctx)
	}
	if err != nil {
		conn.Close()
		return nil, err
	}
	return conn, nil
}

// requestRival returns the other process at an address that uses this node's ID, or nil. It
// does not use a ping, which would spread news of this node.
func (s *streams) requestRival(address string) *messages.Member {
	ctx, cancel := context.WithTimeout(s.ctx, s.timeout/2)
	defer cancel()
	if s.intercept != nil {
		if drop, _ := s.intercept(address); drop {
			return nil
		}
	}
	conn, err := sched.Dial(ctx, "tcp", address)
	if err != nil {
		return nil
	}
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { conn.Close() })()
	verdict, err := s.hello(conn, address)
	if err != nil {
		return nil
	}
	return verdict.GetRival()
}
