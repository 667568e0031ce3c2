package bad

import (
	"bytes"
	"context"
	"crypto/ed25519"
	"crypto/mlkem"
	"crypto/tls"
	"encoding/gob"
	"encoding/json/v2"
	"fmt"
	"hash/maphash"
	"runtime"
	"time"
	"uuid"

	"github.com/ringmaster/ringmaster/actors"
	pb "github.com/ringmaster/ringmaster/examples/room/roompb"
)

var (
	seed     = maphash.MakeSeed()
	settings map[string]int
	written  bytes.Buffer
)

func standard(tx *actors.Tx[*pb.Room], text string) {
	_ = uuid.New()   // want `uuid.New in a turn: .*#randomness`
	_ = uuid.NewV4() // want `uuid.NewV4 in a turn`
	_ = uuid.NewV7() // want `uuid.NewV7 in a turn`
	_, _ = uuid.Parse(text)
	_, _ = mlkem.GenerateKey768()      // want `mlkem.GenerateKey768 in a turn`
	_, _, _ = ed25519.GenerateKey(nil) // want `ed25519.GenerateKey in a turn`
	_ = ed25519.NewKeyFromSeed([]byte(text))
	_ = maphash.String(seed, text)                      // want `maphash.String in a turn`
	_, _ = tls.Dial("tcp", text, nil)                   // want `tls.Dial in a turn`
	_, _ = context.WithTimeout(context.Background(), 1) // want `context.WithTimeout in a turn`
	_ = runtime.NumCPU()                                // want `runtime.NumCPU in a turn: .*differs from node to node`
	fmt.Println(text)                                   // want `fmt.Println in a turn: .*tx.Logger`
	_ = json.Unmarshal([]byte(text), &settings)         // want `a change of settings by json.Unmarshal in a turn`
	written.WriteString(text)                           // want `a change of written by bytes.Buffer.WriteString in a turn`
}

type tree struct {
	At       time.Time
	Children []*tree
	Skipped  map[string]int `json:"-"`
	hidden   map[string]int
}

func encode(tx *actors.Tx[*pb.Room], votes map[string]int, unknown any, options json.Options) {
	var out bytes.Buffer
	_, _ = json.Marshal(votes)                                       // want `json.Marshal of a value that may contain a map in a turn: .*json.Deterministic\(true\).*#map-order`
	_, _ = json.Marshal([]struct{ Votes *map[string]int }{{&votes}}) // want `json.Marshal of a value`
	_, _ = json.Marshal(unknown, json.StringifyNumbers(true))        // want `json.Marshal of a value`
	_ = json.MarshalWrite(&out, votes, json.Deterministic(false))    // want `json.MarshalWrite of a value`
	_ = gob.NewEncoder(&out).Encode(votes)                           // want `gob.Encoder.Encode of a value`
	_, _ = json.Marshal(votes, json.Deterministic(true))
	_, _ = json.Marshal(votes, json.JoinOptions(json.Deterministic(true)))
	_, _ = json.Marshal(votes, options)
	_, _ = json.Marshal(tree{})
	_, _ = json.Marshal(nil)
}
