package members

import (
	"context"
	"log/slog"
	"slices"

	"github.com/ringmaster/ringmaster/actors/ring"
)

// nodeKeys are the attributes of log lines that can have a node's ID.
var nodeKeys = []string{"peer", "proposer", "master", "to"}

// WithNames returns a logger that adds the names of nodes, so that the parts of a node need to know only their IDs.
// The name gets its own attribute, such as peer_name, because users' log filters rely on the ID in peer.
func (d *Directory) WithNames(logger *slog.Logger) *slog.Logger {
	return slog.New(namingHandler{logger.Handler(), d})
}

// nameOf takes no lock of another part, which may hold it while it logs.
func (d *Directory) nameOf(nodeID string) string {
	if name, known := d.names.Load(nodeID); known {
		return name.(string)
	}
	if m := ring.MemberByID(d.Table(), nodeID); m != nil {
		return m.GetName()
	}
	return ring.MemberByID(d.stored, nodeID).GetName()
}

type namingHandler struct {
	slog.Handler
	directory *Directory
}

// Handle implements slog.Handler.
func (h namingHandler) Handle(ctx context.Context, r slog.Record) error {
	named := slog.NewRecord(r.Time, r.Level, r.Message, r.PC)
	for a := range r.Attrs {
		var name string
		if a.Value.Kind() == slog.KindString && slices.Contains(nodeKeys, a.Key) {
			name = h.directory.nameOf(a.Value.String())
		}
		if name != "" {
			named.AddAttrs(slog.String(a.Key+"_name", name))
		}
		named.AddAttrs(a)
	}
	return h.Handler.Handle(ctx, named)
}

// WithAttrs implements slog.Handler.
func (h namingHandler) WithAttrs(attrs []slog.Attr) slog.Handler {
	return namingHandler{h.Handler.WithAttrs(attrs), h.directory}
}

// WithGroup implements slog.Handler.
func (h namingHandler) WithGroup(name string) slog.Handler {
	return namingHandler{h.Handler.WithGroup(name), h.directory}
}
