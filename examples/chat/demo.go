package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"log/slog"
	"net"
	"os"
	"path/filepath"

	"github.com/ringmaster/ringmaster/cluster"
	"github.com/ringmaster/ringmaster/cluster/access"
	"github.com/ringmaster/ringmaster/examples/chat/conversation"
)

// demo runs three nodes with their data in memory, and the backend.
func demo(ctx context.Context, args []string) (err error) {
	flags := flag.NewFlagSet("chat", flag.ExitOnError)
	addr := flags.String("listen", defaultAddr, "address of the page")
	if err := flags.Parse(args); err != nil {
		return err
	}
	listener, err := net.Listen("tcp", *addr)
	if err != nil {
		return fmt.Errorf("%w; choose another address with --listen", err)
	}
	defer listener.Close()
	dir, err := os.MkdirTemp("", "chat")
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	accessFile := filepath.Join(dir, "access.yaml")
	token, err := createAccessFile(accessFile)
	if err != nil {
		return err
	}

	// Nodes that start warn about links that are not up yet.
	level := new(slog.LevelVar)
	level.Set(slog.LevelError)
	page := listener.Addr().(*net.TCPAddr)
	local, err := cluster.StartLocal(ctx, 3, cluster.Config{
		Listen: "127.0.0.1:0", Behaviors: behaviors(page.String()), AccessFile: accessFile,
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
	return serve(ctx, listener, token, nodes)
}

// createAccessFile does what 'access init' and 'access token --tickets' do, and returns the token.
func createAccessFile(name string) (string, error) {
	if err := access.Create(name); err != nil {
		return "", err
	}
	token, hash := access.NewToken()
	return token, access.AddToken(name, access.Token{
		Name: "web", Hash: hash, TicketKey: access.TicketKeyOf(token),
		Grant: access.Grant{Roles: access.RoleList{access.RoleCaller}, Kinds: []string{conversation.Kind, conversation.InboxKind}},
	})
}
