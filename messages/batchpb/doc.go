// Package batchpb has the messages of ringmaster/batch.proto, whose service carries many calls in
// one request or stream. It is for gRPC clients; package cluster/client batches calls by itself.
package batchpb
