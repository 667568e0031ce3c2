// Package term writes the output of commands: human-readable pages with tables and colors, and
// the same data as JSON or YAML. Data goes to standard output, messages go to standard error.
package term
