// Package delivery is part of the engine: it runs subscriptions on a node. It connects the logic
// of package subscription, which decides what to deliver when, to HTTP and the clock. It also has
// the API routes, alerts and metrics of subscriptions.
//
// It guarantees:
//
//  1. An event counts as delivered only after a response with status 2xx. Redirects are not
//     followed.
//  2. Every attempt is signed; see package webhook.
//  3. The errors of attempts, which are stored and shown, contain neither the URL's path and
//     query nor the response's body.
//
// It assumes that the node calls [Service.Wake] when a cursor changes or the node becomes its
// master, and that endpoints tolerate duplicates: after a crash or [Service.Close], the next
// master repeats the posts that were in flight.
//
// One lock serializes all calls of the deliverer, and posts run outside it. A route that updates
// or deletes a subscription first commits the change to the catalog, and then waits a few seconds
// for the cursors to get it, so that it applies to events after the response.
package delivery
