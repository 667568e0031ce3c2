package bad

import (
	"context"
	"sync"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	pb "github.com/ringmaster/ringmaster/examples/room/roompb"
)

func waits(done chan int, wait *sync.WaitGroup, lock *sync.RWMutex) *actors.Behavior {
	return actors.Define("room",
		actors.On(Join, func(tx *actors.Tx[*pb.Room], m *pb.JoinRequest) (*pb.MembersReply, error) {
			go println(m.Member)       // want `a go statement in a turn: it outlives the turn, .*; start a task: .* \(docs/guides/turn-rules.md#goroutines\)`
			wait.Go(func() { <-done }) // want `sync.WaitGroup.Go in a turn: .*#goroutines`
			wait.Wait()                // want `sync.WaitGroup.Wait in a turn: .*#waiting`
			time.Sleep(time.Second)    // want `time.Sleep in a turn: waiting blocks the actor, .*#waiting`
			<-done                     // want `a receive from a channel in a turn`
			done <- 1                  // want `a send on a channel in a turn`
			close(done)                // want `close of a channel in a turn`
			for n := range done {      // want `a range over a channel in a turn`
				tx.State.Posts += uint64(n)
			}
			select { // want `a select in a turn`
			case <-done:
				time.Sleep(1) // want `time.Sleep in a turn`
			default:
			}
			lock.RLock() // want `sync.RWMutex.RLock in a turn`
			defer lock.RUnlock()
			return nil, nil
		}),
		actors.Upgrade(2, func(s *pb.Room) error {
			<-done // want `a receive from a channel in a turn`
			return nil
		}),
		actors.OnActivate(func(v actors.View[*pb.Room]) {
			done <- 1 // want `a send on a channel in a turn`
		}),
		actors.OnPassivate(func(v actors.View[*pb.Room]) {
			go println() // want `a go statement in a turn`
		}),
	)
}

// A function that a turn is handed to runs in one, whoever calls it.
func helper(t actors.Turn) {
	time.Sleep(1) // want `time.Sleep in a turn`
}

func reader(from actors.Reader) {
	sleep := time.Sleep // want `time.Sleep in a turn`
	sleep(1)
}

// step holds a turn, and its methods run in it.
type step struct{ tx tx }

func (s step) rest() {
	time.Sleep(1) // want `time.Sleep in a turn`
}

func reports(ctx context.Context, tx *actors.Tx[*pb.Room]) error {
	_ = actors.RunningTask(ctx)         // want `actors.RunningTask in a turn: only the function of a task .*tx.Task\(\).*#task-context`
	return actors.Report(ctx, tx.State) // want `actors.Report in a turn`
}
