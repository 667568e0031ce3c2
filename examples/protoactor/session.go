package protoactor

import (
	"bufio"
	"context"
	"fmt"
	"net"
	"strconv"
	"strings"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"github.com/ringmaster/ringmaster/actors"
	pb "github.com/ringmaster/ringmaster/examples/protoactor/walletpb"
)

const (
	// payTimeout outlasts a failover.
	payTimeout = 30 * time.Second
	// writeTimeout ends the session of a user who has stopped reading.
	writeTimeout = 10 * time.Second
)

// Session describes a plain Proto.Actor actor that holds the connection of a wallet's user. The caller must have authenticated
// that user. The actor stops when the connection ends, and closes the connection when it stops.
//
// The user writes a line "ID TO CENTS" for each payment, and reads "ID ok", "ID rejected CODE" or "ID error CODE". A payment takes
// effect once for each ID, even if the user repeats it on another connection. Lines "balance CENTS" follow the wallet's balance.
func Session(conn net.Conn, client actors.Client, wallet string) *actor.Props {
	return actor.PropsFromProducer(func() actor.Actor { return &session{conn: conn, client: client, wallet: wallet} })
}

// A session has nothing that must survive a crash. The money is in the durable wallet.
type session struct {
	conn   net.Conn
	client actors.Client
	wallet string
	cancel context.CancelFunc
}

// output is a line for the user. The session responds once it has written the line.
type output string

// Receive never waits for the cluster, so the session can be stopped during an outage.
func (s *session) Receive(c actor.Context) {
	switch m := c.Message().(type) {
	case *actor.Started:
		var ctx context.Context
		ctx, s.cancel = context.WithCancel(context.Background())
		// A Context is valid only during Receive, so the goroutines reach the actor through the root.
		self := mailbox{c.ActorSystem().Root, c.Self()}
		go s.servePayments(ctx, self)
		go s.followBalance(ctx, self)
	case output:
		if err := s.write(m); err != nil {
			c.Stop(c.Self())
		}
		c.Respond(struct{}{})
	case *actor.Stopping, *actor.Restarting:
		s.cancel()
		_ = s.conn.Close() // nobody is left to tell
	}
}

func (s *session) write(line output) error {
	if err := s.conn.SetWriteDeadline(time.Now().Add(writeTimeout)); err != nil {
		return err
	}
	_, err := fmt.Fprintln(s.conn, line)
	return err
}

// servePayments makes one payment at a time, so the payments keep their order.
func (s *session) servePayments(ctx context.Context, self mailbox) {
	defer self.stop()
	for lines := bufio.NewScanner(s.conn); lines.Scan(); {
		if self.deliver(s.pay(ctx, lines.Text())) != nil {
			return
		}
	}
}

func (s *session) pay(ctx context.Context, line string) output {
	id, rest, _ := strings.Cut(line, " ")
	to, amount, _ := strings.Cut(rest, " ")
	cents, err := strconv.ParseInt(amount, 10, 64)
	if id == "" || err != nil {
		return output(id + " error invalid")
	}
	ctx, cancel := context.WithTimeout(ctx, payTimeout)
	defer cancel()
	payment := &pb.Payment{To: to, Cents: cents}
	_, err = pb.NewWalletActorClient(s.client).Pay(ctx, s.wallet, payment, actors.Idempotent(id))
	switch rejection := actors.RejectionOf(err); {
	case err == nil:
		return output(id + " ok")
	case rejection != nil:
		return output(id + " rejected " + rejection.GetCode())
	}
	return output(id + " error " + actors.CodeName(actors.CodeOf(err)))
}

// followBalance also shows the changes that other sessions have made, in any process.
func (s *session) followBalance(ctx context.Context, self mailbox) {
	defer self.stop()
	for funds, err := range pb.NewWalletActorLiveClient(s.client).LiveBalance(ctx, s.wallet, &pb.BalanceRequest{}) {
		if err != nil || self.deliver(output(fmt.Sprint("balance ", funds.Cents))) != nil {
			return
		}
	}
}

// A mailbox reaches a session from another goroutine.
type mailbox struct {
	root *actor.RootContext
	pid  *actor.PID
}

// deliver waits until the line is written, so a slow user can't fill the mailbox. The other goroutine's line may come first.
func (m mailbox) deliver(line output) error {
	return m.root.RequestFuture(m.pid, line, 2*writeTimeout).Wait()
}

func (m mailbox) stop() { m.root.Stop(m.pid) }
