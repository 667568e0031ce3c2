package scalebench

import (
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/emptypb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cmd"
	"github.com/ringmaster/ringmaster/examples/counter"
	"github.com/ringmaster/ringmaster/examples/register/registerpb"
	"github.com/ringmaster/ringmaster/messages"
)

// record is the state of the actors of BenchmarkSize. Its version is a unique number for the index.
type record = *registerpb.Register

// indexVariable makes a node declare the index of records, like a new release of a program.
const indexVariable = "SCALEBENCH_INDEX"

var (
	putRecord = actors.NewCommand[record, *emptypb.Empty]("record", "Put")
	getRecord = actors.NewQuery[*emptypb.Empty, record]("record", "Get")
)

// TestMain makes the test binary the program of BenchmarkSize if its first argument is a command.
func TestMain(m *testing.M) {
	if len(os.Args) > 1 && !strings.HasPrefix(os.Args[1], "-") {
		cmd.Main(recordBehavior(), counter.Behavior())
		return
	}
	m.Run()
}

func recordBehavior() *actors.Behavior {
	options := []actors.Option{
		actors.On(putRecord, func(tx *actors.Tx[record], m record) (*emptypb.Empty, error) {
			proto.Merge(tx.State, m)
			return nil, nil
		}),
		actors.Read(getRecord, func(v actors.View[record], _ *emptypb.Empty) (record, error) { return v.State, nil }),
	}
	if indexDeclared() {
		options = append(options, actors.Index("version"))
	}
	return actors.Define("record", options...)
}

func indexDeclared() bool { return os.Getenv(indexVariable) != "" }

// recordKey returns the key of the record with a number. The odd factor scatters the keys, and keeps them distinct.
func recordKey(number int) string { return fmt.Sprintf("%016x", uint64(number)*0x9e3779b97f4a7c15) }

func recordState(number int) record {
	return &registerpb.Register{Value: valueOf(number, *stateBytes), Version: uint64(number)}
}

// createRecords creates the records with from <= number < to.
func (n *nodes) createRecords(from, to int) {
	n.callEach(to-from, *stateBytes, func(i int) *messages.Call {
		key := recordKey(from + i)
		payload, _ := proto.Marshal(recordState(from + i))
		return &messages.Call{Kind: "record", Key: key, Method: "Put", Payload: payload, TimeoutMs: uint32(callLimit.Milliseconds())}
	})
}

// verifyRecords counts the records and their index entries, and reads a random sample.
func (n *nodes) verifyRecords(want int) {
	ctx, cancel := context.WithTimeout(n.b.Context(), stepLimit)
	defer cancel()
	c := n.dial()
	defer c.Close()
	if count, err := c.CountActors(ctx, "record", ""); err != nil || count != uint64(want) {
		n.b.Fatalf("counted %d records, want %d: %v", count, want, err)
	}
	if indexDeclared() {
		if count, err := actors.CountWhere(ctx, c, "record", "version < ?", want); err != nil || count != uint64(want) {
			n.b.Fatalf("counted %d index entries, want %d: %v", count, want, err)
		}
	}
	for range 2000 {
		number := rand.IntN(want)
		key := recordKey(number)
		state := recordState(number)
		if got, err := getRecord.Call(ctx, c, key, nil); err != nil || !proto.Equal(got, state) {
			n.b.Fatalf("record %s is %v, want %v: %v", key, got, state, err)
		}
	}
}
