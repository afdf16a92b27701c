import type { ValueLimits } from '../../store/member/index.ts'

/** Network conditions, which can change during a run. Times are virtual milliseconds. */
export interface SimNetworkConditions {
  /** One-way latency, uniform in [min, max). */
  readonly latencyMs: readonly [min: number, max: number]
  /** The probability of an extra delay of up to `lateMs`. */
  readonly lateRate: number
  readonly lateMs: number
  /** The probability that a frame is lost, or that a call or chunk is retransmitted. */
  readonly lossRate: number
  /**
   * The probability that a frame is duplicated, possibly arriving after later ones. Together with
   * losses, this also reorders frames.
   */
  readonly strayRate: number
}

/** How a simulated world behaves. Times are virtual milliseconds. */
export interface SimWorldOptions extends SimNetworkConditions {
  /** Selects the frames that may be duplicated. Real links never do that, so not all are safe. */
  readonly mayStray: (frame: Uint8Array) => boolean
  /** The delay before a lost call or chunk is retransmitted. */
  readonly retransmitMs: number
  /** The silence after which a link or call breaks, as with gRPC's keep-alive. */
  readonly deadLinkMs: number
  /** The delay between a link's connection attempts. */
  readonly reconnectMs: number
  /** The most bytes in flight on one link. Further frames are refused. */
  readonly linkBytesMax: number
  /** The duration of a synced write, uniform in [min, max). */
  readonly syncMs: readonly [min: number, max: number]
  /** Which values a disk keeps in files. Default: as on a real disk. */
  readonly valueLimits?: ValueLimits
  /** Lines that the trace keeps. */
  readonly traceLinesMax: number
  /** Also traces every frame, call and chunk, with its CRC-32C. */
  readonly traceTraffic: boolean
}

/** A local network and an ordinary solid-state disk. */
export const WORLD_DEFAULTS: SimWorldOptions = {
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
