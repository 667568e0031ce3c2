package openapi

import (
	"maps"

	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/ringmaster/ringmaster/actors"
	"github.com/ringmaster/ringmaster/messages/runpb"
)

// runSchemas adds the status and the timeline of a workflow's runs, with the workflow's own result and input in
// place of an Any. It returns the schemas that refer to them.
func (s schemas) runSchemas(b *actors.Behavior) (info, timeline object) {
	infoType := (*runpb.Info)(nil).ProtoReflect().Descriptor()
	timelineType := (*runpb.Timeline)(nil).ProtoReflect().Descriptor()
	w := b.Hints().Workflow
	start, ok := b.Method("Start")
	if w == nil || !ok {
		return s.message(infoType), s.message(timelineType)
	}
	info = s.variant(b.Kind()+"-Info", infoType, object{"result": nullable(s.packed(w.Result.Descriptor()))})
	return info, s.variant(b.Kind()+"-Timeline", timelineType, object{"info": info, "input": s.packed(start.Request.Descriptor())})
}

// variant adds a copy of a message's schema with some other properties, and returns the schema that refers to it.
func (s schemas) variant(name string, md protoreflect.MessageDescriptor, replaced object) object {
	s.message(md)
	properties := object{}
	if original, ok := s[string(md.FullName())]["properties"].(object); ok {
		maps.Copy(properties, original)
	}
	maps.Copy(properties, replaced)
	s[name] = object{"type": "object", "properties": properties}
	return ref("schemas", name)
}

// packed is the schema of an Any that holds this message. A type with a special JSON form is in the field value.
func (s schemas) packed(md protoreflect.MessageDescriptor) object {
	const fallback = "A stored message without a JSON form in this program has the @type of google.protobuf.BytesValue instead."
	properties := object{"@type": object{"type": "string", "enum": []string{"type.googleapis.com/" + string(md.FullName())}}}
	head := object{"type": "object", "properties": properties, "required": []string{"@type"}, "description": fallback}
	if s.wellKnown(md) == nil {
		return object{"allOf": []object{head, s.message(md)}}
	}
	properties["value"] = s.message(md)
	head["required"] = []string{"@type", "value"}
	return head
}

func nullable(schema object) object { return object{"anyOf": []object{schema, typed("null")}} }
