// Package flagvalue reads the values of flags as people write them: addresses, sizes, rates,
// durations, lists and paths. A value means the same on the command line, in an environment
// variable and in a configuration file.
package flagvalue
