package api

import "github.com/ringmaster/ringmaster/internal/apitypes"

// WorkflowsView is the response of GET /v1/workflows.
type WorkflowsView = apitypes.WorkflowsView

// WorkflowView describes a workflow.
type WorkflowView = apitypes.WorkflowView

// SignalView describes a signal of a workflow.
type SignalView = apitypes.SignalView

// RunsView is the response of GET /v1/workflows/{kind}.
type RunsView = apitypes.RunsView
