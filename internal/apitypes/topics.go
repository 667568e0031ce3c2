package apitypes

// TopicsPath lists the topics that have subscribers. With the parameter name, it lists that topic's subscribers too.
const TopicsPath = "/v1/topics"

// TopicsView is the response of [TopicsPath].
type TopicsView struct {
	// Topics has those that store the most messages first. Total includes those beyond the limit.
	Topics []TopicView `json:"topics"`
	Total  int         `json:"total"`
	// Subscribers has those with the most lag first.
	Subscribers []TopicSubscriberView `json:"subscribers,omitempty"`
}

// TopicView is a topic.
type TopicView struct {
	Name string `json:"name"`
	// Behind counts the subscribers that have yet to handle a message.
	Subscribers uint64 `json:"subscribers"`
	Behind      uint64 `json:"behind"`
	// Published counts the messages since the topic got its first subscriber. Stored counts those that it still has, which
	// is at least the lag of its slowest subscriber.
	Published uint64 `json:"published"`
	Stored    uint64 `json:"stored"`
	// Full is set while the topic pushes back.
	Full bool `json:"full"`
}

// TopicSubscriberView is a subscriber of a topic.
type TopicSubscriberView struct {
	// Actor is KIND/KEY.
	Actor  string `json:"actor"`
	Method string `json:"method"`
	// Lag counts the messages that it has yet to acknowledge, and LagMillis is the age of the oldest one.
	Lag       uint64 `json:"lag"`
	LagMillis int64  `json:"lag_ms"`
}
