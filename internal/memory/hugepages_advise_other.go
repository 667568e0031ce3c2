//go:build !linux

package memory

func advise(int) {}

func collapseProgram() {}
