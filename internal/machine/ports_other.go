//go:build !linux

package machine

import "context"

func portIsFree(ctx context.Context, port int) bool {
	l, err := listenAt(ctx, port)
	return err == nil && l.Close() == nil
}
