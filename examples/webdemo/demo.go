// Package webdemo has what the examples with a page share: a backend with a stand-in for a login, and a command that
// runs it beside three nodes.
package webdemo

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/cluster"
	"github.com/ringmaster/ringmaster/cmd"
)

// Demo is a whole application in one process.
type Demo struct {
	// Addr is the default address of the page.
	Addr string
	// Kinds are those that the backend's token allows.
	Kinds []string
	// Behaviors gets the actual address of the page.
	Behaviors func(addr string) []*actors.Behavior
	// Handler returns the backend, for its token and the URLs of the nodes.
	Handler func(token string, nodes []string) http.Handler
}

// Run runs three nodes with their data in memory, and the backend.
func (d Demo) Run(ctx context.Context, args []string) (err error) {
	flags := flag.NewFlagSet(filepath.Base(os.Args[0]), flag.ExitOnError)
	addr := flags.String("listen", d.Addr, "address of the page")
	if err := flags.Parse(args); err != nil {
		return err
	}
	listener, err := net.Listen("tcp", *addr)
	if err != nil {
		return fmt.Errorf("%w; choose another address with --listen", err)
	}
	defer listener.Close()
	dir, err := os.MkdirTemp("", "demo")
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	accessFile := filepath.Join(dir, "access.yaml")
	token, err := CreateAccessFile(ctx, accessFile, d.Kinds...)
	if err != nil {
		return err
	}

	// Nodes that start warn about links that are not up yet.
	level := new(slog.LevelVar)
	level.Set(slog.LevelError)
	page := listener.Addr().(*net.TCPAddr)
	local, err := cluster.StartLocal(ctx, 3, cluster.Config{
		Listen: "127.0.0.1:0", Behaviors: d.Behaviors(page.String()), AccessFile: accessFile,
		AllowOrigins: []string{"http://" + page.String(), fmt.Sprint("http://localhost:", page.Port)},
		Logger:       slog.New(slog.NewTextHandler(os.Stderr, &slog.HandlerOptions{Level: level})),
	})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, local.Kill()) }()
	if err := local.Ready(ctx); err != nil {
		return err
	}
	level.Set(slog.LevelWarn)
	defer level.Set(slog.LevelError)
	var nodes []string
	for _, n := range local.Nodes() {
		nodes = append(nodes, "http://"+n.Addr())
	}
	return Serve(ctx, listener, d.Handler(token, nodes))
}

// Main runs a command until Ctrl-C. It ends the process if the command fails.
func Main(command func(ctx context.Context, args []string) error, args []string) {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	err := command(ctx, args)
	stop()
	if err != nil {
		fmt.Fprintf(os.Stderr, "%s: %v\n", filepath.Base(os.Args[0]), err)
		os.Exit(1)
	}
}

// Serve runs a backend until the context ends.
func Serve(ctx context.Context, listener net.Listener, backend http.Handler) error {
	server := &http.Server{Handler: backend, ReadHeaderTimeout: 10 * time.Second}
	defer context.AfterFunc(ctx, func() { _ = server.Close() })()
	fmt.Printf("Open http://%s in a browser. Ctrl-C stops the program.\n", listener.Addr())
	if err := server.Serve(listener); ctx.Err() == nil {
		return err
	}
	return nil
}

// CreateAccessFile returns the token of a backend that may call some kinds, and issue tickets for them.
func CreateAccessFile(ctx context.Context, name string, kinds ...string) (string, error) {
	if _, err := runAccess(ctx, name, "init"); err != nil {
		return "", err
	}
	return runAccess(ctx, name, "token", "web", "--role", "caller", "--tickets", "--kind", strings.Join(kinds, ","))
}

// runAccess runs a command of 'ringmaster access' on an access file, and returns its output.
func runAccess(ctx context.Context, file string, args ...string) (string, error) {
	var out, problem strings.Builder
	line := slices.Concat([]string{"access"}, args, []string{"--quiet", "--access-file", file})
	if cmd.Run(ctx, line, cmd.Streams{Out: &out, Err: &problem}) != cmd.ExitOK {
		return "", errors.New(strings.TrimSpace(problem.String()))
	}
	return strings.TrimSpace(out.String()), nil
}
