/** A socket that the hub shall create in the LAN. */
export type SocketOrder =
  | { readonly kind: 'listen' | 'connect'; readonly host: string; readonly port: number }
  | { readonly kind: 'udp'; readonly type: 'udp4' | 'udp6' }

/** A message to the hub. */
export type HubRequest = SocketOrder & { readonly id: number }

/** The hub's answer. The socket travels with it, unless there is an error. */
export interface HubReply {
  readonly id: number
  readonly error?: string
}
