// Package actorpb has the options of ringmaster/options.proto, which map a protobuf service
// to a kind of actors.
package actorpb
