// Package programs has five programs of the Savina benchmark suite by Shams Imam and Vivek Sarkar, and Alexander Temerev's Skynet.
//
// A client starts a run at a judge with a new key. The run's actors have keys such as "KEY:7", so a key with a tag, such
// as "{a}", keeps all of them in one partition. Each program reports a sum that is right only if every message took effect once.
package programs

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/ringmaster/ringmaster/actors"
	pb "github.com/ringmaster/ringmaster/examples/savina/savinapb"
)

// Program describes one of the programs.
type Program struct {
	Name string
	// A run completes size × Scale units.
	Unit  string
	Scale int64
	// Reports is how many actors report to the judge, and Expected returns the sum of their reports.
	Reports  int32
	Expected func(size int64) int64

	// start sends the first messages, in the judge's turn.
	start     func(tx turn, size int64)
	behaviors func() []*actors.Behavior
}

// All lists the programs.
var All = []Program{pingPong, ring, counting, philosophers, boundedBuffer, skynet}

// Named returns the program with a name.
func Named(name string) (p Program, found bool) {
	i := slices.IndexFunc(All, func(p Program) bool { return p.Name == name })
	if i < 0 {
		return Program{}, false
	}
	return All[i], true
}

// Behaviors returns the behaviors of the judge and of all programs.
func Behaviors() []*actors.Behavior {
	all := []*actors.Behavior{judge()}
	for _, p := range All {
		all = append(all, p.behaviors()...)
	}
	return all
}

// Run runs the program under a new key, waits for its end, and checks its result.
func (p Program) Run(ctx context.Context, c actors.Client, key string, size int64) error {
	if _, err := Start.Call(ctx, c, key, &pb.Job{Program: p.Name, Size: size}); err != nil {
		return err
	}
	verdict, err := Result.WaitUntil(ctx, c, key, &pb.Empty{}, (*pb.Verdict).GetDone)
	if err != nil {
		return err
	}
	return check(key, verdict)
}

func check(key string, v *pb.Verdict) error {
	if !v.Done || v.Sum != v.Expected {
		return fmt.Errorf("judge/%s has the sum %d and waits for %d reports, want %d and none", key, v.Sum, v.ReportsMissing, v.Expected)
	}
	return nil
}

// Key returns the key of an actor of a run. A judge's key has no colon.
func Key(run string, number int32) string { return fmt.Sprintf("%s:%d", run, number) }

// runOf returns the key of an actor's judge.
func runOf(id actors.ActorID) string {
	run, _, _ := strings.Cut(id.Key, ":")
	return run
}

// numberOf returns the number in an actor's key.
func numberOf(id actors.ActorID) int32 {
	_, digits, _ := strings.Cut(id.Key, ":")
	n, _ := strconv.ParseInt(digits, 10, 32) // only Key makes these keys
	return int32(n)
}

// turn is the Tx of any state.
type turn interface {
	actors.Turn
	Actor() actors.ActorID
}

// peer returns the key of another actor of the same run.
func peer(tx turn, number int32) string { return Key(runOf(tx.Actor()), number) }

// sumTo returns 1 + 2 + … + n.
func sumTo(n int64) int64 { return n * (n + 1) / 2 }
