// Package cli has what the files of all commands share: the environment, the flags for the connection and the
// output format, settings, checks of arguments, and completion.
//
// # Flag values
//
// The package reads the values of flags as people write them: addresses, sizes, rates,
// durations, lists and paths. A value means the same on the command line, in an environment
// variable and in a configuration file.
//
// # Settings
//
// The package gives flags their values from the environment and from a configuration file.
// The command line overrides the environment, which overrides the file. It also shows where each
// value comes from, checks files, and writes example files.
package cli
