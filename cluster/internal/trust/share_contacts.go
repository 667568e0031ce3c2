package trust

import (
	"net"
	"path/filepath"
	"slices"
	"strconv"

	"github.com/ringmaster/ringmaster/internal/nodehttp"
)

// LeaveContacts lets the commands that edit the access file find this node, which listens at an address, or another member while it
// is down. Run keeps the list current.
func (s *Share) LeaveContacts(listens net.Addr) {
	// The advertised address may not work on the machine itself, and the local one not outside a container.
	s.localAddress = listens.String()
	if at, ok := listens.(*net.TCPAddr); ok && at.IP.IsUnspecified() {
		s.localAddress = net.JoinHostPort("127.0.0.1", strconv.Itoa(at.Port))
	}
	s.updateContacts()
}

func (s *Share) updateContacts() {
	var dir string
	if s.tls.Secure() {
		if s.tls.Dir() == "" {
			return // the certificates are in memory, so a command has no credentials
		}
		dir, _ = filepath.Abs(s.tls.Dir())
	}
	addresses := slices.Compact([]string{s.localAddress, s.self.GetApiAddress()})
	for _, m := range s.members.Others() {
		if !slices.Contains(addresses, m.GetApiAddress()) {
			addresses = append(addresses, m.GetApiAddress())
		}
	}
	if slices.Equal(addresses, s.contacts) {
		return
	}
	s.contacts = addresses
	if err := nodehttp.AddContacts(s.tls.AccessFile, dir, addresses); err != nil {
		s.logger.Debug("cannot leave the members' addresses beside the access file", "error", err) // it is often read-only
	}
}
