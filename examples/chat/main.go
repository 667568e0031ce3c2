// Chat is a chat with a streaming assistant, whose page talks directly to the nodes.
//
//	chat [flags]      runs everything in one process: three nodes, the backend and a mock model
//	chat web [flags]  runs only the backend and the mock model
//	chat node ...     runs a node; all other commands of ringmaster work too
//
// CHAT_MODEL_URL, CHAT_MODEL and CHAT_MODEL_KEY in a node's environment select a real model.
package main

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"net"
	"net/http"
	"os"
	"strings"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cmd"
	"github.com/ringmaster/ringmaster/examples/chat/conversation"
	"github.com/ringmaster/ringmaster/examples/chat/model"
	"github.com/ringmaster/ringmaster/examples/chat/web"
	"github.com/ringmaster/ringmaster/examples/webdemo"
)

// defaultAddr is the address of the backend and the mock model.
const defaultAddr = "127.0.0.1:7450"

var demo = webdemo.Demo{
	Addr: defaultAddr, Kinds: []string{conversation.Kind, conversation.InboxKind}, Behaviors: behaviors, Handler: handler,
}

func main() {
	args := os.Args[1:]
	switch {
	case len(args) == 0 || strings.HasPrefix(args[0], "-"):
		webdemo.Main(demo.Run, args)
	case args[0] == "web":
		webdemo.Main(backend, args[1:])
	default:
		cmd.Main(behaviors(defaultAddr)...)
	}
}

// behaviors use the model that the environment names, or else the mock at an address.
func behaviors(mockAddr string) []*actors.Behavior {
	return conversation.Behaviors(model.Client{
		URL:  cmp.Or(os.Getenv("CHAT_MODEL_URL"), "http://"+mockAddr+"/mock"),
		Name: os.Getenv("CHAT_MODEL"),
		Key:  os.Getenv("CHAT_MODEL_KEY"),
	}.Stream)
}

// backend serves the page for nodes that run elsewhere.
func backend(ctx context.Context, args []string) error {
	flags := flag.NewFlagSet("chat web", flag.ExitOnError)
	addr := flags.String("listen", defaultAddr, "address of the page")
	nodes := flags.String("nodes", "", "URLs of the nodes, separated by commas")
	tokenFile := flags.String("token-file", "", "file with a token that may issue tickets")
	if err := flags.Parse(args); err != nil || *nodes == "" || *tokenFile == "" {
		return errors.New("web needs --nodes and --token-file")
	}
	token, err := os.ReadFile(*tokenFile)
	if err != nil {
		return err
	}
	listener, err := net.Listen("tcp", *addr)
	if err != nil {
		return err
	}
	return webdemo.Serve(ctx, listener, handler(strings.TrimSpace(string(token)), strings.Split(*nodes, ",")))
}

// handler serves the backend and the mock model.
func handler(token string, nodes []string) http.Handler {
	mux := http.NewServeMux()
	mux.Handle("/", web.Handler(token, nodes))
	mux.Handle("POST /mock/chat/completions", &model.Mock{})
	return mux
}
