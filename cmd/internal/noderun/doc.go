// Package noderun runs the nodes of the commands node and dev. flags.go declares their settings.
//
// [Run] first joins with a token, if there is one, because that provides the certificates. It then
// reads certificates and keys, starts the node, and reloads these files on SIGHUP. When its context
// ends, it waits for missing nodes if asked to, transfers the masterships and stops the node. A
// disk that hangs delays a canceled start or an overdue stop by only a few seconds.
package noderun
