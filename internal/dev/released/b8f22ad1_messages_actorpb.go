// Code generated from the exported API of b8f22ad1 by internal/dev/released/generate. DO NOT EDIT.

package released

import (
	messages_actorpb "github.com/ringmaster/ringmaster/messages/actorpb"
)

var _ = &messages_actorpb.E_Live
