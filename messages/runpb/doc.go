// Package runpb has the messages of ringmaster/workflow*.proto: what a run of a workflow stores,
// and what its methods take and return. See package actors/workflow.
package runpb
