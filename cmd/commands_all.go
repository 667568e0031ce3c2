//go:build !ringmaster_watch

package cmd

const onlyDev = false
