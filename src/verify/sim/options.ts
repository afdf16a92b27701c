/** How the network fares; it may change at any time. Times are virtual milliseconds. */
export interface Weather {
  /** One way between two members, drawn evenly from [min, max). */
  readonly latencyMs: readonly [min: number, max: number]
  /** The chance that something takes up to `lateMs` longer. */
  readonly lateRate: number
  readonly lateMs: number
  /** The chance that a frame is lost, or that a call or a chunk needs to be sent again. */
  readonly lossRate: number
  /**
   * The chance that a frame arrives once more, after others that were sent later. With losses that
   * is also how frames change their order.
   */
  readonly strayRate: number
}

/** How a simulated world behaves. Times are virtual milliseconds. */
export interface WorldOptions extends Weather {
  /** Which frames may stray: links promise that none does, so a member need not stand all. */
  readonly mayStray: (frame: Uint8Array) => boolean
  /** Until a lost call or chunk is sent again. */
  readonly retransmitMs: number
  /** Silence after which a link or call counts as broken: gRPC's keep-alive. */
  readonly deadLinkMs: number
  /** Between two attempts of a link to connect. */
  readonly reconnectMs: number
  /** Bytes that may be on the way on one link; more are refused. */
  readonly linkBytesMax: number
  /** A synced write takes this long, drawn evenly from [min, max). */
  readonly syncMs: readonly [min: number, max: number]
  /** Lines that the trace keeps. */
  readonly traceLinesMax: number
  /** Also traces every frame, call and chunk, with its CRC-32C. */
  readonly traceTraffic: boolean
}

/** A local network and an ordinary solid-state disk. */
export const WORLD_DEFAULTS: WorldOptions = {
  latencyMs: [0.2, 1.2],
  lateRate: 0,
  lateMs: 500,
  lossRate: 0,
  strayRate: 0,
  mayStray: () => true,
  retransmitMs: 200,
  deadLinkMs: 2000,
  reconnectMs: 100,
  linkBytesMax: 64 * 1024 * 1024,
  syncMs: [0.5, 2],
  traceLinesMax: 100_000,
  traceTraffic: false,
}
