package protocol

// PositionsMax limits the positions in one answer to a list; see messages.ReadPage.PositionsOnly. It is also the step in which a list
// skips to its offset, which bounds its memory.
const PositionsMax = 10_000
