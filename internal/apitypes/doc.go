// Package apitypes defines the JSON bodies of the API's responses, and the pure functions that compute them from
// the engine's messages. Package api has an alias for each type. This package also defines the paths, headers and
// error catalog of the API. Programs that call nodes import it instead of the server.
//
// JSON field names are released and never change. Some predate the current terms: "copies" are
// replicas, "standing" is the member state, "works" are tasks, and "troubled" actors are failing.
package apitypes
