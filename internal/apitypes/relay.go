package apitypes

// NodesPath starts a request for one node; that node's ID and another path follow. Any other member relays it.
// Releases without relays don't know the path, so they never run the request themselves.
const NodesPath = "/v1/nodes/"

const (
	// HeaderForNode has the ID of the only node that may run a request. Releases without relays ignore it.
	HeaderForNode = "Ringmaster-For-Node"
	// HeaderDelivery is in the response to a request for one node, and says what became of the request.
	HeaderDelivery = "Ringmaster-Delivery"
)

// Values of HeaderDelivery.
const (
	// Delivered means that the response comes from the node that the request names.
	Delivered = "delivered"
	// DeliveryRefused means that another node has rejected the request or its client.
	DeliveryRefused = "refused"
	// DeliveryFailed means that the request has not reached its node.
	DeliveryFailed = "failed"
	// DeliveryUnknown means that the request was relayed, but not answered. It may have run.
	DeliveryUnknown = "unknown"
)
