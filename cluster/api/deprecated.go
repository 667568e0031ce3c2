package api

import (
	"io"

	"github.com/ringmaster/ringmaster/cluster/client/directory"
	"github.com/ringmaster/ringmaster/cluster/client/wire"
	"github.com/ringmaster/ringmaster/messages"
)

// Names of the link's format, which is in package wire.
const (
	// Deprecated: use wire.LinkPath.
	LinkPath = wire.LinkPath
	// Deprecated: use wire.LinkProtocol.
	LinkProtocol = wire.LinkProtocol
)

// ErrFrameTooLarge is wire.ErrFrameTooLarge.
//
// Deprecated: use wire.ErrFrameTooLarge.
var ErrFrameTooLarge = wire.ErrFrameTooLarge

// FrameReader is wire.FrameReader.
//
// Deprecated: use wire.FrameReader.
type FrameReader = wire.FrameReader

// NewFrameReader calls wire.NewFrameReader.
//
// Deprecated: use wire.NewFrameReader.
func NewFrameReader(in io.Reader, most int) *FrameReader { return wire.NewFrameReader(in, most) }

// BeginFrame calls wire.BeginFrame.
//
// Deprecated: use wire.BeginFrame.
func BeginFrame(buf []byte) (out []byte, at int) { return wire.BeginFrame(buf) }

// EndFrame calls wire.EndFrame.
//
// Deprecated: use wire.EndFrame.
func EndFrame(buf []byte, at int) { wire.EndFrame(buf, at) }

// AppendCall calls wire.AppendCall.
//
// Deprecated: use wire.AppendCall.
func AppendCall(buf []byte, c *messages.Call) ([]byte, error) { return wire.AppendCall(buf, c) }

// AppendReply calls wire.AppendReply.
//
// Deprecated: use wire.AppendReply.
func AppendReply(buf []byte, r *messages.Reply) ([]byte, error) { return wire.AppendReply(buf, r) }

// AppendRoute calls wire.AppendRoute.
//
// Deprecated: use wire.AppendRoute.
func AppendRoute(buf []byte, r *messages.Route) ([]byte, error) { return wire.AppendRoute(buf, r) }

// DecodeCalls calls wire.DecodeCalls.
//
// Deprecated: use wire.DecodeCalls.
func DecodeCalls(body []byte, visit func(*messages.Call)) error { return wire.DecodeCalls(body, visit) }

// DecodeReplies calls wire.DecodeReplies.
//
// Deprecated: use wire.DecodeReplies.
func DecodeReplies(body []byte, reply func(*messages.Reply), route func(*messages.Route)) error {
	return wire.DecodeReplies(body, reply, route)
}

// NumberOfKey calls wire.KeyRequestID.
//
// Deprecated: use wire.KeyRequestID.
func NumberOfKey(kind, key, idempotencyKey string) *messages.RequestID {
	return wire.KeyRequestID(kind, key, idempotencyKey)
}

// Checked calls wire.CheckReplay.
//
// Deprecated: use wire.CheckReplay.
func Checked(r *messages.Reply) *messages.Reply { return wire.CheckReplay(r) }

// ListLimitMax is directory.ListLimitMax.
//
// Deprecated: use directory.ListLimitMax.
const ListLimitMax = directory.ListLimitMax

// Names of package directory.
type (
	// Questions is directory.Reader.
	//
	// Deprecated: use directory.Reader.
	Questions = directory.Reader
	// Read is directory.Freshness.
	//
	// Deprecated: use directory.Freshness.
	Read = directory.Freshness
	// Listing is directory.Listing.
	//
	// Deprecated: use directory.Listing.
	Listing = directory.Listing
	// Watching is directory.WatchRequest.
	//
	// Deprecated: use directory.WatchRequest.
	Watching = directory.WatchRequest
	// Item is directory.WatchItem.
	//
	// Deprecated: use directory.WatchItem.
	Item = directory.WatchItem
)

// Trouble is ErrorInfo.
//
// Deprecated: use ErrorInfo.
type Trouble = ErrorInfo

// TroubledActor is FailingActor.
//
// Deprecated: use FailingActor.
type TroubledActor = FailingActor

// Troubles calls ErrorCatalog.
//
// Deprecated: use ErrorCatalog.
func Troubles() []ErrorInfo { return ErrorCatalog() }

// TroubleOf calls ErrorID.
//
// Deprecated: use ErrorID.
func TroubleOf(code string, missing bool) string { return ErrorID(code, missing) }

// Former names of the error IDs.
//
// Deprecated: use ErrorIDUsage and so on.
const (
	TroubleUsage        = ErrorIDUsage
	TroubleUnreachable  = ErrorIDUnreachable
	TroubleTime         = ErrorIDTimeout
	TroubleCheck        = ErrorIDCheckFailed
	TroubleMissing      = ErrorIDNameNotFound
	TroubleOther        = ErrorIDOther
	TroubleAddress      = ErrorIDAddressInUse
	TroubleConfig       = ErrorIDConfig
	TroubleName         = ErrorIDNameTaken
	TroubleTwin         = ErrorIDDuplicateIdentity
	TroubleInUse        = ErrorIDDirectoryInUse
	TroubleAccess       = ErrorIDDirectoryAccess
	TroubleNotOurs      = ErrorIDForeignDirectory
	TroubleDamaged      = ErrorIDCorruptData
	TroubleNewerStore   = ErrorIDNewerData
	TroubleDiskFull     = ErrorIDDiskFull
	TroubleDisk         = ErrorIDDisk
	TroubleGossipKey    = ErrorIDGossipKey
	TroubleOtherCluster = ErrorIDOtherCluster
	TroubleUnavailable  = ErrorIDUnavailable
	TroubleOverloaded   = ErrorIDOverloaded
	TroubleUnknown      = ErrorIDOutcomeUnknown
	TroubleNoMajority   = ErrorIDNoMajority
	TroubleNotReady     = ErrorIDNotReady
	TroubleInvalid      = ErrorIDInvalid
	TroubleNotFound     = ErrorIDNotFound
	TroubleHTTPMethod   = ErrorIDHTTPMethod
	TroubleTooLarge     = ErrorIDTooLarge
	TroubleConflict     = ErrorIDConflict
	TroubleSession      = ErrorIDSessionExpired
	TroubleFenced       = ErrorIDFenced
	TroubleRejected     = ErrorIDRejected
	TroubleFailed       = ErrorIDFailed
	TroubleForbidden    = ErrorIDForbidden
	TroubleInternal     = ErrorIDInternal
)
