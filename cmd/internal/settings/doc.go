// Package settings gives flags their values from the environment and from a configuration file.
// The command line overrides the environment, which overrides the file. It also shows where each
// value comes from, checks files, and writes example files.
package settings
