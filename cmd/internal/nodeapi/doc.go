// Package nodeapi is the HTTP client with which commands call nodes. It tries the given nodes in
// order until one responds, and its errors carry an exit code and the next step for the user.
//
// A command that a node may have received is never reported as not run: see [Client.Command].
package nodeapi
