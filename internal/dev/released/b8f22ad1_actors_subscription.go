// Code generated from the exported API of b8f22ad1 by internal/dev/released/generate. DO NOT EDIT.

package released

import (
	actors_subscription "github.com/ringmaster/ringmaster/actors/subscription"
	time "time"
)

func _(v *actors_subscription.EndpointError) {
	var _ *string = &v.Message
	var _ *time.Duration = &v.RetryAfter
	var _ *bool = &v.Overloaded
	var _ *bool = &v.RateLimited
	var _ *bool = &v.Gone
	var _ func() string = v.Error
}
