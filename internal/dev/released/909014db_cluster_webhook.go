// Code generated from the exported API of 909014db by internal/dev/released/generate. DO NOT EDIT.

package released

import (
	encoding_json "encoding/json"
	actors "github.com/ringmaster/ringmaster/actors"
	cluster_webhook "github.com/ringmaster/ringmaster/cluster/webhook"
	google_golang_org_protobuf_proto "google.golang.org/protobuf/proto"
)

func _(v *cluster_webhook.Change) {
	var _ *uint64 = &v.Partition
	var _ *string = &v.Version
	var _ *string = &v.Previous
	var _ *string = &v.Checkpoint
	var _ *string = &v.PreviousCheckpoint
	var _ *string = &v.Hash
	var _ *string = &v.Bucket
	var _ *[]byte = &v.Entry
	var _ *string = &v.EntryText
	var _ *encoding_json.RawMessage = &v.Value
	var _ *[]byte = &v.Binary
	var _ *uint64 = &v.BehaviorVersion
	var _ *string = &v.FirstHash
	var _ *string = &v.LastHash
	var _ *string = &v.Since
}

const _ = cluster_webhook.CheckpointHeader

func _[Req google_golang_org_protobuf_proto.Message, Rep google_golang_org_protobuf_proto.Message]() {
	var _ func(task actors.Task[Req, Rep], policy actors.TaskPolicy, w cluster_webhook.Worker) actors.Option = cluster_webhook.Do[Req, Rep]
}

const _ = cluster_webhook.ErrorHeader
const _ = cluster_webhook.Heartbeat
