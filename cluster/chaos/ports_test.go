package chaos

import "testing"

// No port is assigned to two nodes, even if it is free both times.
func TestNodePortsAreUnique(t *testing.T) {
	p := &Processes{}
	defer p.Close()
	seen := map[string]bool{}
	for range 2000 {
		address, err := p.freePort(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		if seen[address] {
			t.Fatalf("%s was given twice", address)
		}
		seen[address] = true
	}
}
