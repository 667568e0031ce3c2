package apitypes

// The paths by which a command makes all members catch up with a change of access, and learns which of them have.
const (
	// SyncAccessPath answers with an [AccessSync].
	SyncAccessPath = "/v1/access/sync"
	// SyncCertificatesPath answers with a [CertificatesSync]. The node posts to SyncNodeCertificatePath of each other node.
	SyncCertificatesPath    = "/v1/certificates/sync"
	SyncNodeCertificatePath = SyncCertificatesPath + "/node"
)

// AccessSync says which nodes obey the access rules of one node.
type AccessSync struct {
	Node string `json:"node"`
	// File is the node's access file, and Rules the text that is in force.
	File  string `json:"file"`
	Rules string `json:"rules"`
	// Removed means that the node has left the cluster, so that its edits reach no member.
	Removed bool `json:"removed,omitempty"`
	// Others are the other members, and the removed nodes that still run.
	Others []NodeAccess `json:"others"`
}

// NodeAccess says whether a node obeys the access rules of another one.
type NodeAccess struct {
	Name    string `json:"name"`
	Removed bool   `json:"removed,omitempty"`
	State   string `json:"state"`
	// Reason explains the state AccessBehind or AccessUnreachable.
	Reason string `json:"reason,omitempty"`
}

// Values of NodeAccess.State.
const (
	AccessObeys = "obeys"
	// AccessBehind is a node that runs and has a link, but has not taken the rules.
	AccessBehind = "behind"
	// AccessUnreachable is a node that is down or cut off.
	AccessUnreachable = "unreachable"
	// AccessNotShared means that the node was not asked, because the rules have no revision.
	AccessNotShared = "not_shared"
)

// CertificatesSync lists the CAs of all members, and of the removed nodes that still run.
type CertificatesSync struct {
	Nodes []NodeCAs `json:"nodes"`
}

// NodeCAs are the CAs of one node, by their subjects.
type NodeCAs struct {
	Name    string `json:"name"`
	Removed bool   `json:"removed,omitempty"`
	// Issuer has issued the node's certificate. It is empty if the node does not answer.
	Issuer string `json:"issuer,omitempty"`
	// Previous are the CAs that the node still accepts, although the CA of the node that answers has replaced them.
	Previous []string `json:"previous,omitempty"`
}

// Paths that carry a messages.Revocations, as JSON, from a cluster through its backup into a new cluster.
const (
	BackupRevocationsPath = "/v1/backup/revocations"
	// RestoreRevocationsPath answers with a [RestoredRevocations].
	RestoreRevocationsPath = "/v1/restore/revocations"
)

// RestoredRevocations says what a cluster has done with the revocations in a backup.
type RestoredRevocations struct {
	// Revoked are the credentials that its access file accepted, such as "token web".
	Revoked []string `json:"revoked,omitempty"`
	// Members are the names of certificates that were not revoked, because members have them.
	Members []string `json:"members,omitempty"`
	// Problem is why nothing was revoked.
	Problem string `json:"problem,omitempty"`
}
