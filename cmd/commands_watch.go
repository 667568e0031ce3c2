//go:build ringmaster_watch

package cmd

// onlyDev lets the linker drop all other commands from the builds of 'dev --watch'. Some of them execute templates,
// for which it would also have to keep every exported method of the program.
const onlyDev = true
