// Package project works on the source of a user's project: it finds the proto files, updates the generated code,
// and finds the source of Ringmaster that the project builds with.
package project
