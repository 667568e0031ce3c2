// Package cmd is the command line of a program with behaviors:
//
//	func main() { cmd.Main(counter.Behavior()) }
//
// The program runs nodes that serve the kind "counter", and has commands to call,
// inspect, test and operate clusters. A program with commands of its own calls [Run] under a
// subcommand instead.
//
// # Conventions
//
// Data goes to stdout, messages go to stderr. Each flag has an environment variable with
// lower priority: --gossip-listen is RINGMASTER_GOSSIP_LISTEN. For exit codes, see [ExitOK]
// and the constants after it.
package cmd
