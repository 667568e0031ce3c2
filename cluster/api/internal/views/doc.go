// Package views defines the JSON bodies of the API's responses, and the pure functions that
// compute them from the engine's messages. Package api has an alias for each type.
//
// JSON field names are released and never change. Some predate the current terms: "copies" are
// replicas, "standing" is the member state, "works" are tasks, and "troubled" actors are failing.
package views
