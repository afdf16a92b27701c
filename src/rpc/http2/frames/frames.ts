/** Frame types (RFC 9113, 6). */
export const FrameType = {
  data: 0,
  headers: 1,
  priority: 2,
  rstStream: 3,
  settings: 4,
  pushPromise: 5,
  ping: 6,
  goaway: 7,
  windowUpdate: 8,
  continuation: 9,
} as const

/** Flags; `ack` and `endStream` share a bit on different frames. */
export const Flag = {
  ack: 0x1,
  endStream: 0x1,
  endHeaders: 0x4,
  padded: 0x8,
  priority: 0x20,
} as const

/** Identifiers of settings (RFC 9113, 6.5.2). */
export const Setting = {
  headerTableSize: 1,
  enablePush: 2,
  maxConcurrentStreams: 3,
  initialWindowSize: 4,
  maxFrameSize: 5,
  maxHeaderListSize: 6,
} as const

/** The size of a frame header. */
export const FRAME_HEAD_BYTES = 9

/** The largest frame sent or accepted. Every peer must support this size. */
export const FRAME_BYTES_MAX = 16_384

/** The maximum flow-control window (RFC 9113, 6.9.1). */
export const WINDOW_MAX = 2 ** 31 - 1

/** The initial window, before any SETTINGS or WINDOW_UPDATE. */
export const WINDOW_DEFAULT = 65_535

/** The client connection preface (RFC 9113, 3.4). */
export const PREFACE: Buffer = Buffer.from('PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n', 'latin1')
