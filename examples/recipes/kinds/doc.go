// Package kinds has the behaviors and workflows of seven recipes in docs/recipes. Each file is named after its recipe.
package kinds
