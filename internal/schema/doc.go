// Package schema works with protobuf messages through their descriptors. It describes the messages of a program,
// finds the changes of a message type that break stored data, and prints the differences between two messages.
package schema
