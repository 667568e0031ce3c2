package cluster

import "net/http"

// Handler returns the node's API, to mount on the program's own server:
//
//	mux.Handle("/actors/", http.StripPrefix("/actors", node.Handler()))
//
// It serves what the node's own port serves: calls, watches, Connect, administration, metrics and
// the dashboard. That port stays open, because other nodes, Go clients and the command line
// connect to the address that the node advertises. Most gRPC clients cannot add a prefix, and
// neither can the Go client; mount the handler at "/" for them. gRPC also needs HTTP/2. Middleware
// that wraps the ResponseWriter must keep its Flush and Unwrap methods.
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
// The server's own limits for headers and idle connections replace those of Config.APILimits.
// [Node.Stop] ends the handler's watches and waits for its pending calls. Until then, a watch keeps
// the server's Shutdown waiting: stop the node first or, if other handlers need [Node.Client], give
// Shutdown a deadline. The handler of a stopped node answers with status 503.
func (n *Node) Handler() http.Handler { return n.mounted }
