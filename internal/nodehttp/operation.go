package nodehttp

import "context"

type operationKey struct{}

// WithOperation returns a context whose requests name an operation in [apitypes.HeaderOperation].
func WithOperation(ctx context.Context, id string) context.Context {
	return context.WithValue(ctx, operationKey{}, id)
}

// OperationOf returns the operation of a context, or "".
func OperationOf(ctx context.Context) string {
	id, _ := ctx.Value(operationKey{}).(string)
	return id
}
