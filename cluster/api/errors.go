package api

import "github.com/ringmaster/ringmaster/cluster/api/internal/catalog"

// ErrorInfo is an entry of the error catalog.
type ErrorInfo = catalog.ErrorInfo

// Error IDs: 00xx for the command line, 01xx for a node, 02xx for the cluster, 03xx for a call.
const (
	ErrorIDUsage             = catalog.ErrorIDUsage
	ErrorIDUnreachable       = catalog.ErrorIDUnreachable
	ErrorIDTimeout           = catalog.ErrorIDTimeout
	ErrorIDCheckFailed       = catalog.ErrorIDCheckFailed
	ErrorIDNameNotFound      = catalog.ErrorIDNameNotFound
	ErrorIDOther             = catalog.ErrorIDOther
	ErrorIDAddressInUse      = catalog.ErrorIDAddressInUse
	ErrorIDConfig            = catalog.ErrorIDConfig
	ErrorIDNameTaken         = catalog.ErrorIDNameTaken
	ErrorIDDuplicateIdentity = catalog.ErrorIDDuplicateIdentity
	ErrorIDDirectoryInUse    = catalog.ErrorIDDirectoryInUse
	ErrorIDDirectoryAccess   = catalog.ErrorIDDirectoryAccess
	ErrorIDForeignDirectory  = catalog.ErrorIDForeignDirectory
	ErrorIDCorruptData       = catalog.ErrorIDCorruptData
	ErrorIDNewerData         = catalog.ErrorIDNewerData
	ErrorIDDiskFull          = catalog.ErrorIDDiskFull
	ErrorIDDisk              = catalog.ErrorIDDisk
	ErrorIDGossipKey         = catalog.ErrorIDGossipKey
	ErrorIDOtherCluster      = catalog.ErrorIDOtherCluster
	ErrorIDDiskNearlyFull    = catalog.ErrorIDDiskNearlyFull
	ErrorIDUnavailable       = catalog.ErrorIDUnavailable
	ErrorIDOverloaded        = catalog.ErrorIDOverloaded
	ErrorIDOutcomeUnknown    = catalog.ErrorIDOutcomeUnknown
	ErrorIDNoMajority        = catalog.ErrorIDNoMajority
	ErrorIDNotReady          = catalog.ErrorIDNotReady
	ErrorIDIndexNotReady     = catalog.ErrorIDIndexNotReady
	ErrorIDInvalid           = catalog.ErrorIDInvalid
	ErrorIDNotFound          = catalog.ErrorIDNotFound
	ErrorIDHTTPMethod        = catalog.ErrorIDHTTPMethod
	ErrorIDTooLarge          = catalog.ErrorIDTooLarge
	ErrorIDConflict          = catalog.ErrorIDConflict
	ErrorIDSessionExpired    = catalog.ErrorIDSessionExpired
	ErrorIDFenced            = catalog.ErrorIDFenced
	ErrorIDRejected          = catalog.ErrorIDRejected
	ErrorIDFailed            = catalog.ErrorIDFailed
	ErrorIDForbidden         = catalog.ErrorIDForbidden
	ErrorIDInternal          = catalog.ErrorIDInternal
	ErrorIDUnauthenticated   = catalog.ErrorIDUnauthenticated
	ErrorIDReplyMissing      = catalog.ErrorIDReplyMissing
	// ErrorIDConditionNotMet is the ID of a wait that timed out.
	ErrorIDConditionNotMet = catalog.ErrorIDConditionNotMet
	// ErrorIDRunFailed is the ID of a run that has ended without a result.
	ErrorIDRunFailed = catalog.ErrorIDRunFailed
)

// ErrorCatalog returns all errors, ordered by ID.
func ErrorCatalog() []ErrorInfo { return catalog.ErrorCatalog() }

// ErrorID returns the error ID for the code of a Problem. missing means that nodes are
// unreachable.
func ErrorID(code string, missing bool) string { return catalog.ErrorID(code, missing) }

// Codes of Problem besides those of calls.
const (
	CodeMethodNotAllowed = catalog.CodeMethodNotAllowed
	CodeTooLarge         = catalog.CodeTooLarge
	CodeNotReady         = catalog.CodeNotReady
	CodeInternal         = catalog.CodeInternal
	CodeForbidden        = catalog.CodeForbidden
	CodeUnauthenticated  = catalog.CodeUnauthenticated
	// CodeConditionNotMet is the code of a wait that timed out.
	CodeConditionNotMet = catalog.CodeConditionNotMet
	// CodeRunFailed is the code of a run that has ended without a result.
	CodeRunFailed = catalog.CodeRunFailed
)
