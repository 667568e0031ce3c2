// Code generated from the exported API of d8fed1c by internal/dev/released/generate. DO NOT EDIT.

package released

import (
	actors_fault "github.com/ringmaster/ringmaster/actors/fault"
)

var _ func(p actors_fault.Points, point string) bool = actors_fault.Fails
var _ func(p actors_fault.Points, point string) = actors_fault.Here
var _ func(p actors_fault.Points, defect string) bool = actors_fault.Planted

func _(v actors_fault.Points) {
	var _ func(point string) bool = v.Fails
	var _ func(point string) = v.Here
	var _ func(defect string) bool = v.Planted
	var _ func(state string) = v.Reached
	var _ actors_fault.Points = interface {
		Fails(point string) bool
		Here(point string)
		Planted(defect string) bool
		Reached(state string)
	}(nil)
}

var _ func(p actors_fault.Points, state string) = actors_fault.Reached
