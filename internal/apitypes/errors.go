package apitypes

import "slices"

// ErrorInfo is an entry of the error catalog, which gives an ID, a cause and next steps for every error that users
// see. Each error carries its ID, and 'ringmaster explain ID' shows the entry. An ID keeps its meaning forever,
// because scripts and alerts match on it.
type ErrorInfo struct {
	// ID is never reused for another error.
	ID string `json:"id"`
	// Title names the error. Cause explains how it happens and whether data was lost.
	Title string `json:"title"`
	Cause string `json:"cause"`
	// Next are the steps that fix it, the most likely one first.
	Next []string `json:"next"`
}

// Error IDs: 00xx for the command line, 01xx for a node, 02xx for the cluster, 03xx for a
// call.
const (
	ErrorIDUsage        = "RM-0001"
	ErrorIDUnreachable  = "RM-0002"
	ErrorIDTimeout      = "RM-0003"
	ErrorIDCheckFailed  = "RM-0004"
	ErrorIDNameNotFound = "RM-0005"
	ErrorIDOther        = "RM-0009"

	ErrorIDAddressInUse      = "RM-0101"
	ErrorIDConfig            = "RM-0102"
	ErrorIDNameTaken         = "RM-0103"
	ErrorIDDuplicateIdentity = "RM-0104"
	ErrorIDDirectoryInUse    = "RM-0105"
	ErrorIDDirectoryAccess   = "RM-0106"
	ErrorIDForeignDirectory  = "RM-0107"
	ErrorIDCorruptData       = "RM-0108"
	ErrorIDNewerData         = "RM-0109"
	ErrorIDDiskFull          = "RM-0110"
	ErrorIDDisk              = "RM-0111"
	ErrorIDGossipKey         = "RM-0112"
	ErrorIDOtherCluster      = "RM-0113"
	ErrorIDDiskNearlyFull    = "RM-0114"
	ErrorIDUnavailable       = "RM-0201"
	ErrorIDOverloaded        = "RM-0202"
	ErrorIDOutcomeUnknown    = "RM-0203"
	ErrorIDNoMajority        = "RM-0204"
	ErrorIDNotReady          = "RM-0205"
	ErrorIDIndexNotReady     = "RM-0275"
	ErrorIDInvalid           = "RM-0301"
	ErrorIDNotFound          = "RM-0302"
	ErrorIDHTTPMethod        = "RM-0303"
	ErrorIDTooLarge          = "RM-0304"
	ErrorIDConflict          = "RM-0305"
	ErrorIDSessionExpired    = "RM-0306"
	ErrorIDFenced            = "RM-0307"
	ErrorIDRejected          = "RM-0308"
	ErrorIDFailed            = "RM-0309"
	ErrorIDForbidden         = "RM-0310"
	ErrorIDInternal          = "RM-0311"
	ErrorIDUnauthenticated   = "RM-0312"
	ErrorIDReplyMissing      = "RM-0313"
	ErrorIDConditionNotMet   = "RM-0390"
	ErrorIDRunFailed         = "RM-0391"
	ErrorIDNotMember         = "RM-0392"
)

// entries lists all errors, ordered by ID.
var entries = []ErrorInfo{
	{
		ErrorIDUsage, "invalid command line",
		"A command, flag, argument or RINGMASTER_... variable is wrong, or a file that it names cannot be used. Nothing was done.",
		[]string{
			"read the message: it suggests the nearest valid name",
			"see the flags and examples: 'ringmaster COMMAND --help'",
		},
	},
	{
		ErrorIDUnreachable, "no node reachable",
		"Nothing listens at the addresses in --addr, a firewall blocks them, or the node requires TLS. Nothing was done.",
		[]string{
			"start a cluster: ringmaster dev",
			"use the --listen address of a running node: --addr HOST:PORT",
			"if the nodes use certificates, add yours: --certs-dir DIR",
		},
	},
	{
		ErrorIDTimeout, "request timed out",
		"The node did not answer within --timeout. A call may still have run.",
		[]string{
			"after a command, check its outcome: ringmaster outcome KIND/KEY METHOD --idempotency-key KEY",
			"check the health of the cluster: ringmaster status",
			"allow more time: --timeout 30s",
		},
	},
	{
		ErrorIDCheckFailed, "verification failed",
		"A command that verifies data or files found a problem. Its output has the details.",
		[]string{
			"keep the output and the files that it names",
			"repeat a chaos run or a simulation with the printed command",
		},
	},
	{
		ErrorIDNameNotFound, "not found",
		"There is no node, partition or actor with this name or number.",
		[]string{"list what exists: ringmaster members, partitions, kinds, actors KIND"},
	},
	{
		ErrorIDOther, "unclassified error",
		"The message has the cause as reported by the system.",
		[]string{
			"fix the reported problem",
			"check the log of the node that was called",
			"if the message does not help, please report a bug",
		},
	},

	{
		ErrorIDAddressInUse, "address in use or not local",
		"Another process, often another node on this machine, uses the address, or no network interface has it. The node did not start.",
		[]string{
			"choose other addresses: --listen, --peer-listen and --gossip-listen",
			"find the process that uses the port: ss -ltnp",
			"behind a proxy or NAT, listen on a local address and set the public one with --advertise",
		},
	},
	{
		ErrorIDConfig, "invalid node configuration",
		"The message names the setting, its flag and the valid values. The node did not start.",
		[]string{
			"change the flag or its RINGMASTER_... variable",
			"see what each flag does: ringmaster node --help",
		},
	},
	{
		ErrorIDNameTaken, "node name already in use",
		"Another node of the cluster already has this name, and names must be unique. The other node keeps the name; this one " +
			"stopped.",
		[]string{
			"choose another --name; if this node has run before, omit --name to keep its earlier name",
			"if the other node is permanently gone, remove it: ringmaster node decommission NAME",
		},
	},
	{
		ErrorIDDuplicateIdentity, "duplicate node identity",
		"The identity of a node is stored in its data directory. This directory is a copy of one that another process uses. " +
			"Two nodes with one identity could vote twice, so the one that started last stops.",
		[]string{
			"keep both directories until 'ringmaster status' is HEALTHY: the one that stopped may be the original",
			"to add a node, start it with another, empty --data-dir: it receives its data from the cluster",
		},
	},
	{
		ErrorIDDirectoryInUse, "data directory in use by another process",
		"Only one process at a time can use a data directory. Nothing was changed.",
		[]string{"stop the other process, or wait until it has exited", "give each node its own --data-dir"},
	},
	{
		ErrorIDDirectoryAccess, "data directory not accessible",
		"The directory belongs to another user, is on a read-only file system, or cannot be created. Nothing was changed.",
		[]string{
			"make it readable and writable for the user that runs the node",
			"choose another --data-dir",
		},
	},
	{
		ErrorIDForeignDirectory, "data directory contains foreign files",
		"To avoid overwriting files, a node only uses an empty directory or one that a node created.",
		[]string{"choose an empty --data-dir, or the directory that this node used before"},
	},
	{
		ErrorIDCorruptData, "corrupt data on disk",
		"The data read differs from the data written: the disk is failing, or the files were changed. A node repairs damaged " +
			"values from other replicas by itself. It stops only if it cannot read its own records or open its store.",
		[]string{
			"keep every data directory: a damaged one may have the only good copy of other data",
			"if the node runs, follow 'ringmaster status'; it names the actors that no replica can repair, which you can restore or delete",
			"replace one node at a time, and only while 'ringmaster status' shows a master for every partition " +
				"and no damage on other nodes: move its directory away and start it with an empty one",
			"without other replicas, restore a backup into a new directory; see docs/operating/nodes.md#damaged-data",
			"test the disk",
		},
	},
	{
		ErrorIDNewerData, "data written by a newer version",
		"This version cannot read the data and leaves it unchanged.",
		[]string{"start the version that wrote the data, or a newer one"},
	},
	{
		ErrorIDDiskFull, "disk full",
		"A node normally keeps a reserve of free disk space, but something has used that up. So the node stopped at the first " +
			"write that did not fit, or could not start. Its acknowledged writes are on disk, and the other nodes continue without " +
			"it.",
		[]string{
			"free space on the file system named in the message, then restart the node",
			"see which partitions use the space: ringmaster partitions -o wide",
		},
	},
	{
		ErrorIDDisk, "disk I/O error",
		"A write or fsync failed. The state of the disk is unknown after that, " +
			"so the node stopped instead of retrying. The other nodes continue.",
		[]string{
			"look for disk errors in the kernel log: dmesg",
			"restart the node; it catches up",
			"if it fails again, keep the disk, which may have the only copy of some data; start the node on a new one " +
				"only while 'ringmaster status' shows a master for every partition",
		},
	},
	{
		ErrorIDGossipKey, "gossip key mismatch",
		"Nodes without a common key cannot read each other's gossip. This node stays isolated and does not become ready.",
		[]string{
			"use the same --gossip-key-file or --gossip-key on all nodes",
			"give a new node the current cluster secret: ringmaster certs secret --certs-dir DATA_DIR/certs",
			"to rotate keys: ringmaster keyring add, then use and remove",
		},
	},
	{
		ErrorIDOtherCluster, "cluster ID mismatch",
		"Nodes of two clusters have met. Either --join names the wrong nodes, or empty nodes formed a second cluster while " +
			"the first one was down. The clusters have different data, and never merge.",
		[]string{
			"keep all data directories: the node that reports this may belong to the cluster that has your data",
			"if the clusters are meant to be separate, correct --join",
			"otherwise find out which one has your data, and stop the other one's nodes; see docs/operating/recover.md#two-clusters",
		},
	},
	{
		ErrorIDDiskNearlyFull, "disk nearly full",
		"Each node keeps a reserve of free disk space, and takes no more data when only that reserve is left. Unless a majority " +
			"of a partition's replicas still has space, commands are rejected and do not run; timers, sends and task results wait. " +
			"Queries and deletions work. The nodes continue by themselves when space returns.",
		[]string{
			"find the nodes and the space they need: ringmaster status",
			"remove other files from that file system, or enlarge it",
			"or delete actors: ringmaster actor delete KIND/KEY",
			"see docs/operating/capacity.md#disk-space",
		},
	},

	{
		ErrorIDUnavailable, "partition unavailable",
		"The partition has no master at the moment, or the node that received the call is stopping. The call did not run.",
		[]string{
			"retry: a new master is usually elected within a second",
			"if the error persists, find partitions without a master: ringmaster partitions --problems",
			"give clients the addresses of several nodes; they then retry automatically",
		},
	},
	{
		ErrorIDOverloaded, "overloaded",
		"More work is waiting than can end before the call's deadline, the queue of the node or partition is full, " +
			"the actor has too many undelivered messages, a transaction waits for an unavailable or stalled actor, " +
			"or an end user has exceeded --user-rate or --user-streams. The call did not run.",
		[]string{
			"wait for the milliseconds in the error's field retry_after_ms, then retry",
			"an actor handles one command at a time: if one key gets most of the calls, spread its work over several actors",
			"find hot partitions and locked actors: ringmaster status",
		},
	},
	{
		ErrorIDOutcomeUnknown, "call outcome unknown",
		"The call timed out, its node stopped or its connection broke while it was in progress. " +
			"It took effect once or not at all, or may still take effect once.",
		[]string{
			"resolve the outcome: ringmaster outcome KIND/KEY METHOD --idempotency-key KEY",
			"or retry with the same Idempotency-Key: the call takes effect only once",
		},
	},
	{
		ErrorIDNoMajority, "replicas unreachable",
		"Nodes with replicas of the partition are down or disconnected. If a majority of the replicas remains, " +
			"it elects a new master within seconds. Otherwise the partition rejects commands and queries, " +
			"because continuing could lose acknowledged writes. The call did not run.",
		[]string{
			"if the message says that an election is in progress, retry",
			"restart the missing nodes with their data directories; service resumes as soon as a majority is up",
			"meanwhile, stale reads may work: ringmaster call KIND/KEY QUERY --max-lag 1h",
			"if the disks are lost: ringmaster recover plan; see docs/operating/recover.md",
		},
	},
	{
		ErrorIDNotReady, "node not ready",
		"The node is starting, catching up, waiting for other nodes to form a cluster, or transferring its masterships before it stops.",
		[]string{
			"use another node",
			"wait until GET /readyz returns 200; until then it returns the reasons",
			"a new cluster forms when --expect nodes have found each other through --join",
		},
	},
	{
		ErrorIDIndexNotReady, "index not ready",
		"The index that fits the filter does not cover all actors yet, " +
			"so the answer would be incomplete. Calls to actors are not affected.",
		[]string{
			"see its state and progress: ringmaster indexes",
			"during a rolling upgrade, upgrade the remaining nodes",
		},
	},

	{
		ErrorIDInvalid, "invalid request",
		"The key, a header or the JSON body does not match what the method expects. " +
			"The message names the field and its position. The call did not run.",
		[]string{
			"see the request type of the method: ringmaster kinds describe KIND",
			"write a / in a key as %2F in a path",
		},
	},
	{
		ErrorIDNotFound, "name not found",
		"The kind, method, path or actor does not exist. The call did not run.",
		[]string{
			"read the error's fields: did_you_mean has the most similar name, and known lists all valid names",
			"list the kinds: ringmaster kinds",
			"during an upgrade, old nodes do not serve new kinds: upgrade all nodes",
		},
	},
	{
		ErrorIDHTTPMethod, "HTTP method not allowed",
		"The path does not accept this HTTP method. Calls of actors use POST, for queries too. Paths that show information, " +
			"such as the cluster's status, use GET.",
		[]string{"see the allowed methods in the Allow header", "curl sends POST if it has a body: -d '{}'"},
	},
	{
		ErrorIDTooLarge, "request too large",
		"A node limits the size of requests: see BodyBytes in docs/reference/limits.md. The call did not run.",
		[]string{
			"split the request, for example into several bucket entries",
			"store large files elsewhere and their names in actors",
		},
	},
	{
		ErrorIDConflict, "conflict",
		"The Idempotency-Key was already used for a different request. Or an operation on a node, or a plan such as that of a " +
			"rebalance, no longer fits because the cluster's state has changed.",
		[]string{
			"for a new request, use a new key",
			"for a node or plan, check the current state and decide again: ringmaster status",
		},
	},
	{
		ErrorIDSessionExpired, "session expired",
		"To recognize retries, a partition keeps a session with the replies to a client's requests, until an hour after the " +
			"session's last use. This request's session has expired, so the cluster can't tell whether the request has run before. " +
			"This attempt did not run; an earlier one may have.",
		[]string{"read the actor's state, then decide whether to repeat the request", "in the future, send retries within an hour"},
	},
	{
		ErrorIDFenced, "request fenced",
		"A client asked whether this request had run, for example with 'ringmaster outcome', and was told that it had not. So " +
			"that this answer stays true, the cluster has fenced the request: it refuses every request with that Idempotency-Key. " +
			"The request did not run, and never will.",
		[]string{"retry with a new Idempotency-Key"},
	},
	{
		ErrorIDRejected, "rejected by the behavior",
		"The handler ran and rejected the request. Nothing was changed. A retry with the same Idempotency-Key returns the same " +
			"rejection.",
		[]string{"see the rejection's code and message, which come from the behavior"},
	},
	{
		ErrorIDFailed, "handler failed",
		"The handler returned an error, panicked or timed out, or its actor is backing off after repeated failures. Nothing was changed.",
		[]string{
			"find the stack trace of a panic in the master's log; the Actor-Node header and 'ringmaster status' name the node",
			"see failing actors and their back-off: ringmaster status",
			"fix the handler and add a unit test with actors/actorstest",
		},
	},
	{
		ErrorIDForbidden, "forbidden",
		"The caller's role does not allow the request, the node was started without the required option, " +
			"or the request came from a web page of another origin. The call did not run.",
		[]string{
			"if the message names a role or permission, use a certificate or token that has it: see 'ringmaster access list'",
			"if it names a flag, such as --allow-chaos, start the node with it",
		},
	},
	{
		ErrorIDInternal, "internal error",
		"This is a bug in Ringmaster. A call may have run.",
		[]string{
			"resolve its outcome, or retry with the same Idempotency-Key",
			"please report the bug with the log of the node",
		},
	},
	{
		ErrorIDUnauthenticated, "not authenticated",
		"The cluster has access rules, and the request has no client certificate, " +
			"token or ticket, or one that is unknown, expired or revoked. The call did not run.",
		[]string{
			"use a certificate (--certs-dir DIR) or a token (--token-file FILE, or the variable RINGMASTER_TOKEN)",
			"see the cause in the node's log or audit log",
			"create a new token: ringmaster access token NAME --role ROLE",
		},
	},
	{
		ErrorIDReplyMissing, "command took effect, reply missing",
		"The command ran once and its changes are stored, but its reply can't be returned. The reply can't be converted to " +
			"JSON, was too large to store for a retry, was erased with its actor, or did not fit into the response of the batch or " +
			"stream that carried the command.",
		[]string{
			"do not repeat the command with a new Idempotency-Key, or without one: it would run again",
			"query the actor to learn the result",
			"if the reply has no JSON form, get it in binary form: ringmaster outcome KIND/KEY METHOD --idempotency-key KEY -o json",
		},
	},
	{
		ErrorIDConditionNotMet, "condition not met in time",
		"The request waited for a query's reply to meet a condition, as 'ringmaster call --until' does, and its time ran out " +
			"first. Waiting changes nothing.",
		[]string{
			"compare the last reply, which the error includes, with the condition",
			"wait again, or allow more time: --timeout 10m, or the header Request-Timeout",
		},
	},
	{
		ErrorIDRunFailed, "run did not complete",
		"The run of a workflow failed, was canceled or timed out. Its compensations have ended. Starting it again returns the same error.",
		[]string{
			"read the failure in the run's status, and the steps in its timeline",
			"to try again, start a run with a new ID",
		},
	},
	{
		ErrorIDNotMember, "no longer a member",
		"The client had joined an actor as a presence member, and that membership has ended. The client was disconnected for " +
			"longer than the grace period, the actor dismissed it or was deleted, or the client has a newer connection.",
		[]string{"join again; treat anything that the membership held, such as a lock, as lost"},
	},
}

// ErrorCatalog returns all errors, ordered by ID.
func ErrorCatalog() []ErrorInfo { return slices.Clone(entries) }
