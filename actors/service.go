package actors

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"unicode"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/descriptorpb"

	"github.com/ringmaster/ringmaster/messages/actorpb"
)

// DefaultKeyHeader is the request header with the actor's key, unless a service names another header.
const DefaultKeyHeader = "Actor-Key"

// Service is for the engine: it is a protobuf service with the options of ringmaster/options.proto.
type Service struct {
	// Name is the full name, such as "shop.CartService".
	Name string
	// Kind is the kind of the actors that implement it.
	Kind string
	// KeyHeader is the request header with the actor's key.
	KeyHeader string
	// Methods lists the methods that have a handler, in the order of the proto file.
	Methods []ServiceMethod
	// Live lists the streaming methods of live queries. Each is named after its query.
	Live []ServiceMethod
}

// ServiceMethod is for the engine: it is a method of a [Service].
type ServiceMethod struct {
	Name string
	// Path is the HTTP path, such as "/shop.CartService/AddItem".
	Path            string
	Query, Internal bool
	// KeyField is the request field with the actor's key, or nil if only the header carries the key.
	KeyField protoreflect.FieldDescriptor
}

// Serve makes nodes serve a behavior as the named service of a proto file, over gRPC, Connect
// and HTTP. Each method of the service needs a handler with the same name and messages. The
// code from 'ringmaster generate' uses this option, and so can behaviors with hand-written
// tokens:
//
//	actors.Serve(pb.File_counter_proto, "CounterService")
func Serve(file protoreflect.FileDescriptor, service string) Option {
	return option(func(b *Behavior) {
		if file == nil {
			programmerError(b.kind,
				"the proto file of %s is not initialized yet; define the behavior in a function, not in a package variable", service)
		}
		if b.served != nil {
			programmerError(b.kind, "it already serves %s; a kind has one service", b.served.FullName())
		}
		b.served = file.Services().ByName(protoreflect.Name(service))
		if b.served == nil {
			programmerError(b.kind, "%s has no service %q", file.Path(), service)
		}
	})
}

// Service is for the engine: it returns the service of the behavior, or nil; see [Serve]. Callers must not change it.
func (b *Behavior) Service() *Service { return b.service }

// bindService checks the handlers against the service and applies its options to them.
func (b *Behavior) bindService() {
	if b.served == nil {
		return
	}
	s, err := ParseService(b.served)
	if err != nil {
		programmerError(b.kind, "%v", err)
	}
	if s.Kind != b.kind {
		programmerError(b.kind, "%s is the service of kind %q; set option (ringmaster.actor.kind) = %q", s.Name, s.Kind, b.kind)
	}
	for _, declared := range s.Methods {
		md := b.served.Methods().ByName(protoreflect.Name(declared.Name))
		m := b.byName[declared.Name]
		switch {
		case m == nil:
			programmerError(b.kind, "%s has no handler", md.FullName())
		case m.Request.Descriptor() != md.Input() || m.Reply.Descriptor() != md.Output():
			programmerError(b.kind, "%s takes %s and returns %s, but its handler does not",
				md.FullName(), md.Input().FullName(), md.Output().FullName())
		case m.Query != declared.Query:
			programmerError(b.kind, "the handler of %s needs option (ringmaster.actor.query) = %t", md.FullName(), m.Query)
		}
		m.Internal = m.Internal || declared.Internal
		m.keyField = declared.KeyField
	}
	b.service = s
}

// setKey writes the actor's key to the request's key field, if there is such a field. Handlers can then
// trust the field, even if the caller addressed the actor in another way.
func (m *Method) setKey(req proto.Message, key string) {
	if m.keyField != nil {
		req.ProtoReflect().Set(m.keyField, protoreflect.ValueOfString(key))
	}
}

// DecodeBinary is for the engine: it decodes a request and encodes it again, because other protobuf libraries may order
// fields and map entries differently each time. Equal requests have equal payloads.
func (m *Method) DecodeBinary(data []byte) (req proto.Message, payload []byte, err error) {
	req = m.Request.New().Interface()
	if err := decodePayload(m, &Input{Payload: data}, req); err != nil {
		return nil, nil, err
	}
	payload, err = encode(req)
	return req, payload, err
}

// ParseService is for the engine: it reads and checks the options of a service.
func ParseService(sd protoreflect.ServiceDescriptor) (*Service, error) {
	s := &Service{
		Name:      string(sd.FullName()),
		Kind:      cmp.Or(protoOption[string](sd, actorpb.E_Kind), defaultKind(string(sd.Name()))),
		KeyHeader: cmp.Or(protoOption[string](sd, actorpb.E_KeyHeader), DefaultKeyHeader),
	}
	switch err := ValidateKind(s.Kind); {
	case err != nil:
		return nil, declarationError(sd, "%s", ToReply(err).GetMessage())
	case s.Kind == SystemKind:
		return nil, declarationError(sd, "the kind %q is reserved; set option (ringmaster.actor.kind)", s.Kind)
	case !validKeyHeader(s.KeyHeader):
		return nil, declarationError(sd, "key_header %q is reserved or not a header name; use one such as \"Cart-Id\"", s.KeyHeader)
	case sd.Methods().Len() == 0:
		return nil, declarationError(sd, "the service has no methods")
	}
	for i := range sd.Methods().Len() {
		md := sd.Methods().Get(i)
		parse, list := parseServiceMethod, &s.Methods
		if proto.HasExtension(md.Options(), actorpb.E_Live) {
			parse, list = parseLiveMethod, &s.Live
		}
		m, err := parse(md)
		if err != nil {
			return nil, err
		}
		*list = append(*list, m)
	}
	return s, nil
}

// parseLiveMethod returns the query that a live method streams, with the live method's path.
func parseLiveMethod(md protoreflect.MethodDescriptor) (ServiceMethod, error) {
	name := protoOption[string](md, actorpb.E_Live)
	sd, _ := md.Parent().(protoreflect.ServiceDescriptor)
	query := sd.Methods().ByName(protoreflect.Name(name))
	if query == nil || query.IsStreamingServer() {
		return ServiceMethod{}, declarationError(md, "option (ringmaster.actor.live) must name a query of %s, and %q is none",
			sd.Name(), name)
	}
	m, err := parseServiceMethod(query)
	switch {
	case err != nil:
	case !m.Query:
		err = declarationError(md, "%s is a command; only queries can be followed", name)
	case md.IsStreamingClient() || !md.IsStreamingServer() || md.Input() != query.Input() || md.Output() != query.Output():
		err = declarationError(md, "it follows %s, so declare it as rpc %s(%s) returns (stream %s)",
			name, md.Name(), query.Input().Name(), query.Output().Name())
	case protoOption[bool](md, actorpb.E_Internal):
		err = declarationError(md, "a live query cannot be internal")
	}
	m.Path = servicePath(md)
	return m, err
}

func servicePath(md protoreflect.MethodDescriptor) string {
	return fmt.Sprintf("/%s/%s", md.Parent().FullName(), md.Name())
}

func parseServiceMethod(md protoreflect.MethodDescriptor) (ServiceMethod, error) {
	standard, _ := md.Options().(*descriptorpb.MethodOptions)
	m := ServiceMethod{
		Name:     string(md.Name()),
		Path:     servicePath(md),
		Query:    protoOption[bool](md, actorpb.E_Query) || standard.GetIdempotencyLevel() == descriptorpb.MethodOptions_NO_SIDE_EFFECTS,
		Internal: protoOption[bool](md, actorpb.E_Internal),
	}
	switch {
	case !validMethod(m.Name):
		return m, declarationError(md, "a method's name starts with a letter and has at most %d characters", KindBytesMax)
	case md.IsStreamingClient() || md.IsStreamingServer():
		return m, declarationError(md, "methods of actors cannot stream; follow a query with option (ringmaster.actor.live), "+
			"emit events, or exclude the service with option (ringmaster.actor.ignore) = true")
	case m.Query && m.Internal:
		return m, declarationError(md, "a query cannot be internal")
	}
	for i := range md.Input().Fields().Len() {
		switch fd := md.Input().Fields().Get(i); {
		case !protoOption[bool](fd, actorpb.E_Key):
		case m.KeyField != nil:
			return m, declarationError(fd, "%s is already the key field; a request has only one", m.KeyField.Name())
		case fd.Kind() != protoreflect.StringKind || fd.IsList() || (fd.ContainingOneof() != nil && !fd.HasOptionalKeyword()):
			return m, declarationError(fd, "a key field must be a single string outside a oneof")
		default:
			m.KeyField = fd
		}
	}
	return m, nil
}

func protoOption[T any](d protoreflect.Descriptor, option protoreflect.ExtensionType) T {
	value, _ := proto.GetExtension(d.Options(), option).(T)
	return value
}

// declarationError starts with the position of a declaration, as far as it is known.
func declarationError(d protoreflect.Descriptor, format string, args ...any) error {
	position := d.ParentFile().Path()
	if at := d.ParentFile().SourceLocations().ByDescriptor(d); at.Path != nil {
		position += fmt.Sprintf(":%d:%d", at.StartLine+1, at.StartColumn+1)
	}
	return fmt.Errorf("%s: %s: %s", position, d.FullName(), fmt.Sprintf(format, args...))
}

// defaultKind converts HTTPSessionService to http_session. Stored actors depend on the result.
func defaultKind(service string) string {
	name := []rune(cmp.Or(strings.TrimSuffix(service, "Service"), service))
	var kind strings.Builder
	for i, r := range name {
		if i > 0 && unicode.IsUpper(r) && name[i-1] != '_' &&
			(!unicode.IsUpper(name[i-1]) || (i+1 < len(name) && unicode.IsLower(name[i+1]))) {
			kind.WriteByte('_')
		}
		kind.WriteRune(unicode.ToLower(r))
	}
	return kind.String()
}

// Headers that have another meaning in HTTP, gRPC, Connect or Ringmaster.
var (
	reservedHeaders = []string{
		"accept", "authorization", "connection", "cookie", "date", "host", "idempotency-key", "origin", "outcome", "read",
		"referer", "request-timeout", "te", "traceparent", "tracestate", "transfer-encoding", "upgrade", "user-agent",
	}
	reservedHeaderPrefixes = []string{"accept-", "connect-", "content-", "grpc-", "proxy-", "ringmaster-", "sec-"}
)

func validKeyHeader(name string) bool {
	if !validMethod(strings.ReplaceAll(name, "-", "_")) {
		return false
	}
	name = strings.ToLower(name)
	return !slices.Contains(reservedHeaders, name) && !strings.HasSuffix(name, "-bin") &&
		!slices.ContainsFunc(reservedHeaderPrefixes, func(prefix string) bool { return strings.HasPrefix(name, prefix) })
}
