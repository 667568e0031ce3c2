package views

import "github.com/ringmaster/ringmaster/actors"

// KindsView is the response of GET /v1/kinds.
type KindsView struct {
	Node  string     `json:"node"`
	Kinds []KindView `json:"kinds"`
}

// KindView describes a kind in the response of GET /v1/kinds.
type KindView struct {
	Kind    string       `json:"kind"`
	Version uint64       `json:"version"`
	State   string       `json:"state"`
	Methods []MethodView `json:"methods"`
}

// MethodView describes a method.
type MethodView struct {
	Name  string `json:"name"`
	Query bool   `json:"query"`
	// Internal means that clients cannot call it.
	Internal bool `json:"internal,omitempty"`
	// Request and Reply list the fields: "AddRequest { int64 delta }".
	Request string `json:"request"`
	Reply   string `json:"reply"`
}

// DescribeKind describes a behavior and its methods.
func DescribeKind(b *actors.Behavior) KindView {
	view := KindView{Kind: b.Kind(), Version: b.Version(), State: actors.DescribeMessage(b.State().Descriptor())}
	for _, m := range b.Methods() {
		view.Methods = append(view.Methods, MethodView{
			Name: m.Name, Query: m.Query, Internal: m.Internal,
			Request: actors.Describe(m), Reply: actors.DescribeMessage(m.Reply.Descriptor()),
		})
	}
	return view
}
