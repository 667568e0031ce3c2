// Package kinds has the behaviors and workflows of five recipes in docs/recipes, with one file for each.
package kinds
