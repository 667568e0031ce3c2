// Package api is part of the engine: it serves the clients of a node, all on one port. The port
// speaks HTTP with JSON, Connect and gRPC (over HTTP/1.1, and HTTP/2 with and without TLS), and the
// link protocol of Go clients.
//
// It guarantees:
//
//  1. No handler runs before the client's permissions for its route are checked, except for the
//     dashboard's pages. A route without a rule needs the role admin.
//  2. Web pages of other origins cannot change anything or open a stream, unless Config.AllowOrigins
//     names them.
//  3. [Limits] bound the memory of each request, link and watch, and the wait for a slow client.
//  4. If a command gets no reply in time, or the API panics while it serves it, the error says that
//     the command may have run.
//
// It assumes that the [Engine] answers every call once and enforces its timeout.
//
// A request takes these steps:
//
//  1. The server limits the time for its body, and checks its certificate and its origin.
//  2. The router finds its route, such as "GET /v1/actors/{kind}/{key}", and its handler.
//  3. The guard authenticates the client and checks its permissions. It writes rejections and
//     administrative actions to the audit log.
//  4. The handler answers. Requests for actors are in package internal/calls, requests of operators in
//     internal/admin, batches and streams of calls in internal/batch, workflows in internal/workflows,
//     WebSockets in internal/sockets, and links in internal/links. The handlers read requests and write responses
//     with internal/httpio, and reach the engine through internal/dispatch.
//
// The types of responses are aliases for the types of package internal/apitypes. To read about their fields, run
//
//	go doc github.com/ringmaster/ringmaster/internal/apitypes Status
//
// # Actors
//
// POST /v1/actors/{kind}/{key}/{method} calls an actor. The body is the request message in
// protobuf's JSON form, whatever the Content-Type. The response is 200 with the reply
// message: zero values included, 64-bit integers as strings. Percent-encode the parts of
// the path. Request headers:
//
//   - Idempotency-Key makes a command take effect at most once, however often and on
//     whichever node it is repeated.
//   - Request-Timeout is how long the caller waits, such as "1.5s".
//   - Read lets any replica answer a query: "stale; max-lag=500ms".
//
// Response headers: Actor-Node, Actor-Partition, Actor-Term, Actor-Index, Actor-Version,
// Actor-Replayed, Actor-Lag.
//
// GET /v1/actors/{kind} lists the actors of a kind, GET /v1/actors/{kind}/{key} shows the
// committed state of one, and DELETE deletes it; see [ListView] and [ActorView].
// GET /v1/actors/{kind}/watch and /v1/actors/{kind}/{key}/watch stream events; see
// [EventView]. POST /v1/outcome/{kind}/{key} resolves the outcome of a command; see
// [OutcomeView].
//
// # Services
//
// POST /{service}/{method} calls a behavior that has a protobuf service, in any protocol and
// with the same headers. Its errors have the format of gRPC or Connect. GET /openapi.json
// describes the methods of all behaviors.
//
// # The ring
//
// GET /v1/status, /v1/members and /v1/ring are this node's view. Each node knows only its
// own replicas, so an overview of all replicas needs a request to every member.
//
// GET /v1/rebalance and /v1/rebalance/plan return the current moves of the ring owner, and
// the moves that would balance the cluster; POST /v1/rebalance/apply?plan=ID applies them.
// POST /v1/members/{name}/drain, undrain, decommission and recommission change the state of
// a member, with an optional ?reason=. GET /v1/events lists changes of members and
// placement, GET /v1/events/watch streams them; ?since=, ?type= and ?from= select some. See
// [RebalanceView], [PlanView], [StandView] and [RingEventView].
//
// # Browsers
//
// Web pages can call a node only from its own origin or from Config.AllowOrigins; these get
// CORS headers. Requests of other pages fail with "forbidden" if they may change something
// or open a stream, on every path and in every protocol.
//
// # Errors
//
// Every response other than 200 has a body {"code","message",...}; see [Problem].
//
// # Links
//
// GET /v1/link with "Upgrade: ringmaster-link/1" turns an HTTP/1.1 connection into a link
// for many concurrent calls, which the Go client uses; package wire has the format. Links
// also carry questions to partitions. Calls with a cause are invalid there: only partitions
// may send them, to each other.
package api
