package apitypes

import "github.com/ringmaster/ringmaster/messages"

// Damage is the known damage on the disk of a node.
type Damage struct {
	// Count is the number of damaged values and ranges of rows. Unrepaired counts the ones among them that no
	// other replica has supplied for some seconds, and Lost the unrepaired ones that are damaged on every
	// replica.
	Count      int `json:"count"`
	Unrepaired int `json:"unrepaired,omitempty"`
	Lost       int `json:"lost,omitempty"`
	// Groups lists the groups whose replicas on the node have damage.
	Groups []uint64 `json:"groups,omitempty"`
	// Examples name a few of them, the worst first.
	Examples []string `json:"examples"`
	// NodeRecords means that the node's own records are damaged, which no replica can repair.
	NodeRecords bool `json:"node_records,omitempty"`
}

// DamageOf converts a node's report; nil without damage.
func DamageOf(r *messages.DamageReport) *Damage {
	if r == nil {
		return nil
	}
	return &Damage{
		Count: int(r.GetCount()), Unrepaired: int(r.GetUnrepaired()), Lost: int(r.GetLost()), Groups: r.GetGroups(),
		Examples: r.GetExamples(), NodeRecords: r.GetNodeRecords(),
	}
}
