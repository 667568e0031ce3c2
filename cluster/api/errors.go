package api

import "github.com/ringmaster/ringmaster/internal/apitypes"

// ErrorInfo is an entry of the error catalog.
type ErrorInfo = apitypes.ErrorInfo

// Error IDs: 00xx for the command line, 01xx for a node, 02xx for the cluster, 03xx for a call.
const (
	ErrorIDUsage             = apitypes.ErrorIDUsage
	ErrorIDUnreachable       = apitypes.ErrorIDUnreachable
	ErrorIDTimeout           = apitypes.ErrorIDTimeout
	ErrorIDCheckFailed       = apitypes.ErrorIDCheckFailed
	ErrorIDNameNotFound      = apitypes.ErrorIDNameNotFound
	ErrorIDOther             = apitypes.ErrorIDOther
	ErrorIDAddressInUse      = apitypes.ErrorIDAddressInUse
	ErrorIDConfig            = apitypes.ErrorIDConfig
	ErrorIDNameTaken         = apitypes.ErrorIDNameTaken
	ErrorIDDuplicateIdentity = apitypes.ErrorIDDuplicateIdentity
	ErrorIDDirectoryInUse    = apitypes.ErrorIDDirectoryInUse
	ErrorIDDirectoryAccess   = apitypes.ErrorIDDirectoryAccess
	ErrorIDForeignDirectory  = apitypes.ErrorIDForeignDirectory
	ErrorIDCorruptData       = apitypes.ErrorIDCorruptData
	ErrorIDNewerData         = apitypes.ErrorIDNewerData
	ErrorIDDiskFull          = apitypes.ErrorIDDiskFull
	ErrorIDDisk              = apitypes.ErrorIDDisk
	ErrorIDGossipKey         = apitypes.ErrorIDGossipKey
	ErrorIDOtherCluster      = apitypes.ErrorIDOtherCluster
	ErrorIDDiskNearlyFull    = apitypes.ErrorIDDiskNearlyFull
	ErrorIDUnavailable       = apitypes.ErrorIDUnavailable
	ErrorIDOverloaded        = apitypes.ErrorIDOverloaded
	ErrorIDOutcomeUnknown    = apitypes.ErrorIDOutcomeUnknown
	ErrorIDNoMajority        = apitypes.ErrorIDNoMajority
	ErrorIDNotReady          = apitypes.ErrorIDNotReady
	ErrorIDIndexNotReady     = apitypes.ErrorIDIndexNotReady
	ErrorIDInvalid           = apitypes.ErrorIDInvalid
	ErrorIDNotFound          = apitypes.ErrorIDNotFound
	ErrorIDHTTPMethod        = apitypes.ErrorIDHTTPMethod
	ErrorIDTooLarge          = apitypes.ErrorIDTooLarge
	ErrorIDConflict          = apitypes.ErrorIDConflict
	ErrorIDSessionExpired    = apitypes.ErrorIDSessionExpired
	ErrorIDFenced            = apitypes.ErrorIDFenced
	ErrorIDRejected          = apitypes.ErrorIDRejected
	ErrorIDFailed            = apitypes.ErrorIDFailed
	ErrorIDForbidden         = apitypes.ErrorIDForbidden
	ErrorIDInternal          = apitypes.ErrorIDInternal
	ErrorIDUnauthenticated   = apitypes.ErrorIDUnauthenticated
	ErrorIDReplyMissing      = apitypes.ErrorIDReplyMissing
	// ErrorIDConditionNotMet is the ID of a wait that timed out.
	ErrorIDConditionNotMet = apitypes.ErrorIDConditionNotMet
	// ErrorIDRunFailed is the ID of a run that has ended without a result.
	ErrorIDRunFailed = apitypes.ErrorIDRunFailed
)

// ErrorCatalog returns all errors, ordered by ID.
func ErrorCatalog() []ErrorInfo { return apitypes.ErrorCatalog() }

// ErrorID returns the error ID for the code of a Problem. missing means that nodes are
// unreachable.
func ErrorID(code string, missing bool) string { return apitypes.ErrorID(code, missing) }

// The values of Problem.Code besides the result codes of calls.
const (
	CodeMethodNotAllowed = apitypes.CodeMethodNotAllowed
	CodeTooLarge         = apitypes.CodeTooLarge
	CodeNotReady         = apitypes.CodeNotReady
	CodeInternal         = apitypes.CodeInternal
	CodeForbidden        = apitypes.CodeForbidden
	CodeUnauthenticated  = apitypes.CodeUnauthenticated
	// CodeConditionNotMet is the code of a wait that timed out.
	CodeConditionNotMet = apitypes.CodeConditionNotMet
	// CodeRunFailed is the code of a run that has ended without a result.
	CodeRunFailed = apitypes.CodeRunFailed
)
