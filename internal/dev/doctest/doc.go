// Package doctest has only tests. They run the commands and programs that the documentation
// shows, and generate the pages in docs/reference from the source.
package doctest
