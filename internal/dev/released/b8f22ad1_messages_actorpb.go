// Code generated from the exported API of b8f22ad1 by internal/dev/released/generate. DO NOT EDIT.

package released

import (
	messages_actorpb "github.com/ringmaster/ringmaster/messages/actorpb"
)

var _ = &messages_actorpb.E_Ignore
var _ = &messages_actorpb.E_Internal
var _ = &messages_actorpb.E_Key
var _ = &messages_actorpb.E_KeyHeader
var _ = &messages_actorpb.E_Kind
var _ = &messages_actorpb.E_Live
var _ = &messages_actorpb.E_Query
var _ = &messages_actorpb.File_ringmaster_options_proto
