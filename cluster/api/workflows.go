package api

import "github.com/ringmaster/ringmaster/cluster/api/internal/views"

// WorkflowsView is the response of GET /v1/workflows.
type WorkflowsView = views.WorkflowsView

// WorkflowView describes a workflow.
type WorkflowView = views.WorkflowView

// SignalView describes a signal of a workflow.
type SignalView = views.SignalView

// RunsView is the response of GET /v1/workflows/{kind}.
type RunsView = views.RunsView
