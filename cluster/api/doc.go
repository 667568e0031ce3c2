// Package api serves the clients of a node, all on one port: HTTP with JSON, Connect and
// gRPC (HTTP/1.1, and HTTP/2 with and without TLS), links of Go clients, health, metrics,
// and the node's view of the cluster.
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
