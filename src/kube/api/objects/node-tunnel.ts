/**
 * Where a node offers Keelson's API server a connection, by an upgrade to {@link TUNNEL_PROTOCOL}.
 * The server uses it like one that it has dialled to the agent's port, with TLS inside.
 */
export const TUNNEL_PATH = '/keelson/tunnel'

/** The value of the header `Upgrade`. */
export const TUNNEL_PROTOCOL = 'keelson-tunnel'
