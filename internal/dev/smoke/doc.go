// Package smoke has only a test. It runs the real program as a new user would, and needs nothing but Go, so that it
// also runs on Windows and macOS.
package smoke
