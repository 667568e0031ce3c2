package protocol

import "fmt"

// OnlySendsText is the message for a read of an actor that does not exist, but whose sends are still on their way.
func OnlySendsText(actor string, sends uint64) string {
	return fmt.Sprintf("%s has no state, but undelivered sends (%d); 'ringmaster failing' lists those that fail", actor, sends)
}
