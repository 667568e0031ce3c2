package cmd_test

import (
	"os"
	"runtime/debug"

	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cmd"
)

// parse overflows the stack if its request names a file that does not exist. The activation of
// parser/panics starts a goroutine that panics.
var parse = actors.NewCommand[*wrapperspb.StringValue, *wrapperspb.StringValue]("parser", "Parse")

func descend(depth int) int {
	if depth < 0 {
		return 0
	}
	return descend(depth+1) + 1
}

// crashing is a program whose handlers end their process.
func crashing() {
	type text = *wrapperspb.StringValue
	debug.SetMaxStack(16 << 20)
	cmd.Main(actors.Define("parser",
		actors.On(parse, func(_ *actors.Tx[text], m text) (text, error) {
			if _, err := os.Stat(m.GetValue()); err != nil {
				os.Exit(descend(0))
			}
			return m, nil
		}),
		actors.OnActivate(func(v actors.View[text]) {
			if v.Actor().Key == "panics" {
				go func() { panic("no connection") }()
				select {}
			}
		}),
	))
}
