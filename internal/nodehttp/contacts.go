package nodehttp

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"

	"github.com/ringmaster/ringmaster/internal/files"
)

// The commands that edit an access file take no address. So nodes leave some beside the file, and a command asks one of them
// whether the cluster obeys the edit. A contact proves nothing: only the node's answer counts.

const (
	contactsSuffix = ".nodes"
	// contactsMax limits the contacts of one file, and so the time that a command waits if none answers.
	contactsMax = 8
)

// A Contact says how to reach a node that has used an access file, or another member of its cluster.
type Contact struct {
	// Address is the host:port for clients.
	Address string `json:"address"`
	// CertsDir has the certificates of the node that has used the file. It is empty for a cluster without TLS.
	CertsDir string `json:"certs_dir,omitempty"`
}

// NodeTokenFile returns the file with the token of the nodes that use an access file and have no certificates.
func NodeTokenFile(accessFile string) string { return accessFile + ".node-token" }

// AddContacts makes some addresses the first contacts of an access file.
func AddContacts(accessFile, certsDir string, addresses []string) error {
	defer files.Lock(accessFile)()
	all, _ := Contacts(accessFile) // a damaged list starts again
	all = slices.DeleteFunc(all, func(old Contact) bool { return slices.Contains(addresses, old.Address) })
	for i, address := range addresses {
		all = slices.Insert(all, i, Contact{Address: address, CertsDir: certsDir})
	}
	text, err := json.Marshal(all[:min(len(all), contactsMax)])
	if err != nil {
		return err
	}
	return files.Replace(accessFile+contactsSuffix, append(text, '\n'), 0o644)
}

// Contacts returns the contacts of an access file, the newest first.
func Contacts(accessFile string) (all []Contact, err error) {
	name := accessFile + contactsSuffix
	text, err := os.ReadFile(name)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err == nil {
		err = json.Unmarshal(text, &all)
	}
	if err != nil {
		return nil, fmt.Errorf("read %s: %w", name, err)
	}
	return all, nil
}
