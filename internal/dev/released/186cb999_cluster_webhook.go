// Code generated from the exported API of 186cb999 by internal/dev/released/generate. DO NOT EDIT.

package released

import (
	actors "github.com/ringmaster/ringmaster/actors"
	cluster_webhook "github.com/ringmaster/ringmaster/cluster/webhook"
	google_golang_org_protobuf_proto "google.golang.org/protobuf/proto"
)

func _[Req google_golang_org_protobuf_proto.Message, Rep google_golang_org_protobuf_proto.Message]() {
	var _ func(task actors.Task[Req, Rep], policy actors.TaskPolicy, w cluster_webhook.Worker) actors.Option = cluster_webhook.Do[Req, Rep]
}
