/** Bytes that may be queued for one peer. Further frames are dropped, and raft resends them. */
export const linkQueueBytesMax = 32 * 1024 * 1024

/** Messages to one peer are gathered into frames of about this size; one message is never split. */
export const frameBytesMax = 4 * 1024 * 1024

/** The largest frame, call or snapshot chunk that a member accepts from a peer. */
export const peerMessageBytesMax = 256 * 1024 * 1024

/** Streams and calls that one peer may have open at once. */
export const peerStreamsMax = 1000

/**
 * A connection attempt fails when the peer has not sent its greeting within this time. A DNS lookup
 * that takes longer goes on, and its answer serves the next attempt.
 */
export const connectMs = 3000

/** The same for the one attempt that is under way when the peer connects to this member. */
export const hurriedConnectMs = 1000

/** The first pause between attempts; it then doubles. Short, to find a restarted peer soon. */
export const reconnectFirstMs = 50

/**
 * The longest pause between attempts. A member on an empty disk listens for longer than this before
 * it founds a store, and so hears the members that still expect it.
 */
export const reconnectLongestMs = 200

/** Failed attempts in a row after which the cause is logged. */
export const quietAttempts = 8

/** A link is pinged this often. */
export const linkKeepaliveMs = 2000

/** A link is closed when a ping gets no answer within this time. */
export const linkKeepaliveTimeoutMs = 3000

/** The interval of probes, which measure the round trip and reveal that a peer rejects us. */
export const probeIntervalMs = 5000

/** The interval of probes to a peer that does not know this member yet. */
export const strangerProbeMs = 500

/** The pause before a link that has reached the wrong member is dialed again. */
export const redialMs = 200

/** The most peers that are known only by their introduction, and not from this member's state. */
export const introducedMax = 64

/** The timeout of the call that tells a peer that it was removed. */
export const farewellMs = 1000
