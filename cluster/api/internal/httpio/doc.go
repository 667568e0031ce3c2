// Package httpio provides what all handlers of the API share: it names the route of a request, reads its parameters,
// headers and body, and writes responses and errors in the formats of HTTP, Connect and gRPC.
package httpio
