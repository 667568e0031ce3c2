package protocol

// HeaderLinkFrameBytes is the header in which a node that accepts a link names the largest frame that it reads.
// Nodes up to 0.4 don't send it.
const HeaderLinkFrameBytes = "Link-Frame-Bytes"
