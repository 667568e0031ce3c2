package bad

import (
	"context"
	crand "crypto/rand"
	"database/sql"
	"math/rand/v2"
	"net"
	"net/http"
	"os"
	"os/exec"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	pb "github.com/ringmaster/ringmaster/examples/room/roompb"
)

func outside(db *sql.DB, conn net.Conn, client actors.Client) *actors.Behavior {
	return actors.Define("room", actors.On(Say, func(tx *actors.Tx[*pb.Room], m *pb.PostRequest) (*pb.PostReply, error) {
		ctx := context.Background()
		_, _ = http.Get("http://example.com")       // want `http.Get in a turn: it blocks the actor, .*Task.Go and actors.Do.*#network-and-files`
		_, _ = http.DefaultClient.Do(nil)           // want `http.DefaultClient in a turn` `http.Client.Do in a turn`
		_, _ = net.Dial("tcp", "localhost:1")       // want `net.Dial in a turn`
		_, _ = conn.Write(nil)                      // want `net.Conn.Write in a turn`
		_ = os.WriteFile("x", nil, 0o600)           // want `os.WriteFile in a turn`
		_, _ = os.Stdout.WriteString("x")           // want `os.Stdout in a turn: .*tx.Logger\(\)` `os.File.WriteString in a turn`
		_ = exec.Command("true").Run()              // want `exec.Command in a turn` `exec.Cmd.Run in a turn`
		_, _ = db.ExecContext(ctx, "DELETE")        // want `sql.DB.ExecContext in a turn`
		_, _ = Join.Call(ctx, client, "other", nil) // want `actors.Command.Call in a turn: two actors that call each other .*#calls`
		_, _ = Members.Call(ctx, client, "x", nil)  // want `actors.Query.Call in a turn`
		_ = actors.ReadTogether(ctx, client)        // want `actors.ReadTogether in a turn`
		return nil, nil
	}))
}

func again(tx *actors.Tx[*pb.Room], m *pb.PostRequest) (*pb.PostReply, error) {
	at := time.Now()                            // want `time.Now in a turn: the node's clock differs from run to run, .*; use the Now of the Tx or View \(.*#clock\)`
	_ = time.Since(at)                          // want `time.Since in a turn`
	_ = time.Until(at)                          // want `time.Until in a turn`
	_ = time.After(1)                           // want `time.After in a turn: it is lost when the node stops, .*Command.Schedule.*#timers`
	_ = time.Tick(1)                            // want `time.Tick in a turn`
	_ = time.NewTimer(1)                        // want `time.NewTimer in a turn`
	time.AfterFunc(1, func() { at = tx.Now() }) // want `time.AfterFunc in a turn` `handing tx to another goroutine in a turn`
	tx.State.Posts = rand.Uint64()              // want `rand.Uint64 in a turn: .*; use tx.Rand\(\); .*#randomness`
	rand.Shuffle(1, func(i, j int) {})          // want `rand.Shuffle in a turn`
	_ = crand.Text()                            // want `rand.Text in a turn`
	_, _ = crand.Reader.Read(nil)               // want `rand.Reader in a turn`
	return nil, nil
}

var _ = actors.On(Say, again)
