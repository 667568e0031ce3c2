//go:build js && wasm

// Wasm is the playground's simulator for the site, which runs it in a Web Worker. Its argument is Ringmaster's version. It
// defines the global function ringmasterPlay, which takes a request and returns the reply, both as JSON.
package main

import (
	"os"
	"syscall/js"

	"github.com/ringmaster/ringmaster/internal/playground"
)

func main() {
	session := playground.NewSession(playground.Script{Release: os.Args[1], Lab: "failover", Seed: 1})
	js.Global().Set("ringmasterPlay", js.FuncOf(func(_ js.Value, args []js.Value) any {
		return string(session.Answer([]byte(args[0].String())))
	}))
	select {}
}
