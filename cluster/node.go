package cluster

import (
	"context"
	"crypto/tls"
	"errors"
	"net/http"

	"github.com/ringmaster/ringmaster/cluster/access"
	"github.com/ringmaster/ringmaster/cluster/client"
)

// Node is a running node. Its methods may be called from any goroutine.
type Node struct {
	*parts
	// prepared lets the node prepare its stop once, and drainErr is the result.
	prepared once
	drainErr error
	// stopped lets the node stop once, and stopErr is the result.
	stopped once
	stopErr error
	// fatal receives the failure that stopped the node.
	fatal chan error
}

// ID returns the node's ID, which never changes.
func (n *Node) ID() string { return n.self.GetNodeId() }

// Name returns the node's name, which is unique in its cluster.
func (n *Node) Name() string { return n.self.GetName() }

// Addr returns the host:port that clients reach the node at.
func (n *Node) Addr() string { return n.self.GetApiAddress() }

// PeerAddr returns the host:port that other nodes reach the node at.
func (n *Node) PeerAddr() string { return n.self.GetPeerAddress() }

// GossipAddr returns the host:port for other nodes to join.
func (n *Node) GossipAddr() string { return n.self.GetGossipAddress() }

// Partitions returns the number of partitions of the node's cluster and the number of
// replicas that each should have. Both were fixed when the cluster formed. They are 0
// before the node belongs to a cluster.
func (n *Node) Partitions() (count, replicas int) {
	t := n.engine.Table()
	return int(t.GetPartitionCount()), int(t.GetReplicationFactor())
}

// Client returns a client that calls actors of the whole cluster through this node, without
// a connection. Its calls count in the node's metrics, traces and memory like those of any client, but need no permissions. It stops
// with the node. For a client that outlives a node, use [client.Dial] with the addresses of several.
func (n *Node) Client() *client.Client { return n.client }

// Ready is closed when the node can serve for the first time: it belongs to a cluster and
// knows the master of each partition that it has a replica of. It stays closed.
func (n *Node) Ready() <-chan struct{} { return n.status.Ready() }

// Fatal receives the failure that stopped the node, usually one of its disk. The node has
// then stopped without transferring its masterships. The process should exit, too.
func (n *Node) Fatal() <-chan error { return n.fatal }

// Unready returns why the node cannot serve, or why no other node should be stopped now, like
// GET /readyz. Without reasons, the node is ready.
func (n *Node) Unready(ctx context.Context) (reasons []string, err error) {
	s, err := n.status.Status(ctx)
	if err != nil {
		return nil, err
	}
	return s.Unready(), nil
}

// Clustered reports whether the node belongs to a cluster.
func (n *Node) Clustered() bool { return n.store.ClusterID() != "" }

// StopBlockers returns the names of the members that must return or catch up before this node
// can stop without a partition losing its majority. Partitions that have no majority now, or
// whose replicas are all present, do not count: waiting does not help them. A member that has
// begun to stop counts as missing.
func (n *Node) StopBlockers(ctx context.Context) ([]string, error) {
	return n.stopOrder.Blockers(ctx)
}

// AwaitSafeStop waits until [Node.StopBlockers] returns no member, and calls waiting with each new
// set of members. The node serves meanwhile. Nodes that call it at the same time take turns, unless
// all members stop. It fails only if the context ends. Either way, the other nodes then count this
// one as missing, so call Stop next.
func (n *Node) AwaitSafeStop(ctx context.Context, waiting func(members []string)) error {
	return n.stopOrder.Await(ctx, waiting)
}

// Handler returns the node's API, to mount on the program's own server:
//
//	mux.Handle("/actors/", http.StripPrefix("/actors", node.Handler()))
//
// It serves what the node's own port serves: calls, watches, Connect, administration, metrics and
// the dashboard. That port stays open, because other nodes, Go clients and the command line
// connect to the address that the node advertises. Most gRPC clients cannot add a prefix, and
// neither can the Go client; mount the handler at "/" for them. gRPC also needs HTTP/2. Middleware
// that wraps the ResponseWriter must keep its Flush and Unwrap methods, or streams get an error.
//
// The access rules of the node's own port apply:
//
//   - A node without certificates serves only requests that arrive over loopback or a Unix socket,
//     unless Config.Insecure is set. Everyone who passes the program's own checks may then do everything.
//   - Tokens and roles work on any server. Use TLS, on the server or in front of it, to protect tokens.
//   - A client certificate counts only if the server asks for it and the node's own CAs have signed
//     it, whichever CAs the server trusts. Config.Certificates.Server returns a suitable TLS configuration.
//   - Without TLS, a browser that reaches the server by a domain name needs that origin in
//     Config.AllowOrigins.
//
// The server's own limits for headers and idle connections replace the corresponding limits in
// Config.APILimits. [Node.Stop] ends the handler's watches and waits for its pending calls. Until then, a
// watch keeps the server's Shutdown waiting: stop the node first or, if other handlers need [Node.Client],
// give Shutdown a deadline. The handler of a stopped node answers with status 503.
func (n *Node) Handler() http.Handler { return n.mounted }

// AdminOnly restricts a handler of the program, such as one for profiles, to clients with the
// role admin. Serve it with the returned TLS configuration. Without roles, it returns the
// handler and nil.
func (n *Node) AdminOnly(h http.Handler) (http.Handler, *tls.Config) {
	if n.trust.Policy == nil {
		return h, nil
	}
	return n.server.Guarded(access.RouteDebug, h), n.trust.Server()
}

// ReloadAccess reads the access file and opens the audit log again, for example after SIGHUP.
// It reports whether the rules have changed. After an error, the previous ones stay in force.
func (n *Node) ReloadAccess() (changed bool, err error) {
	if n.trust.Policy == nil {
		return false, nil
	}
	changed, err = n.trust.Policy.Reload()
	return changed, errors.Join(err, n.audit.Reopen())
}

// ReloadGossipKeys reads GossipKeyFile immediately. The node also notices a change within
// seconds. After an error, it keeps its keys.
func (n *Node) ReloadGossipKeys() (changed bool, err error) { return n.keyring.Reload() }
