// Package calls serves requests for actors: calls, live queries, reads, lists, watches, histories
// and outcomes. [Actors] speaks HTTP with JSON, [ActorService] is ringmaster.ActorService over
// Connect and gRPC, and [Services] are the protobuf services of behaviors.
//
// A call takes these steps:
//
//  1. The handler names the route, the kind and the method, and the server's guard checks the
//     client's permissions. ActorService checks kind and method itself: they are in the message.
//  2. [Parser] reads the timeout and the request ID, and the payload is converted to protobuf.
//  3. Package dispatch submits the call and waits for its reply.
//  4. The reply is converted back, with headers that name its log entry.
//
// It guarantees that a command that fails in steps 1 and 2 did not run. If step 4 fails, the error
// says that the command took effect.
//
// All exported fields are required unless their comments say otherwise. They do not change once
// the server runs, so the types are safe for concurrent use.
package calls
