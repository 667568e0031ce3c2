// Package cli has what the files of all commands share: the environment, the flags for the
// connection and the output format, checks of arguments, and completion.
package cli
