package messages

import _ "embed" // for OptionsProto

// OptionsProto is the text of ringmaster/options.proto. Package actorpb has its Go code.
//
//go:embed ringmaster/options.proto
var OptionsProto string
