import { ConnectionError, StreamError } from '../errors.ts'
import { FrameType } from './frames.ts'
import { TokenBucket } from '../../../base/index.ts'

/** Per-connection rate limits for frames that cost work and carry no data. */
export interface OverheadFrameRateLimits {
  /** Empty DATA frames, pings and the like. */
  readonly frames: TokenBucket
  /** Settings after the first, each of which may cost work on all streams. */
  readonly settings: TokenBucket
  /** Cancelled calls, and calls refused after GOAWAY. A deadline can end thousands at once. */
  readonly resets: TokenBucket
}

export function idleBuckets(): OverheadFrameRateLimits {
  return {
    frames: new TokenBucket(500, 2000),
    settings: new TokenBucket(10, 100),
    resets: new TokenBucket(5000, 20_000),
  }
}

/** What a type of frame must look like, whatever the state of its stream (RFC 9113, 6). */
interface Http2FrameShapeRule {
  /** True for stream frames, false for connection frames, undefined if both are allowed. */
  readonly ofStream: boolean | undefined
  readonly bytes?: number
  readonly bytesMin?: number
}

const rules = new Map<number, Http2FrameShapeRule>([
  [FrameType.data, { ofStream: true }],
  [FrameType.headers, { ofStream: true }],
  [FrameType.priority, { ofStream: true, bytes: 5 }],
  [FrameType.rstStream, { ofStream: true, bytes: 4 }],
  [FrameType.settings, { ofStream: false }],
  [FrameType.ping, { ofStream: false, bytes: 8 }],
  [FrameType.goaway, { ofStream: false, bytesMin: 8 }],
  [FrameType.windowUpdate, { ofStream: undefined, bytes: 4 }],
  [FrameType.continuation, { ofStream: true }],
])

/** Throws ConnectionError, or StreamError where only the stream is broken. */
export function checkFrame(type: number, id: number, length: number): void {
  const rule = rules.get(type)
  // Extensions are ignored (RFC 9113, 4.1).
  if (rule === undefined) return
  if (rule.ofStream !== undefined && rule.ofStream !== id > 0) {
    throw new ConnectionError('protocolError', `a frame of type ${type} on the stream ${id}`)
  }
  const { bytes, bytesMin = 0 } = rule
  if (length >= bytesMin && (bytes === undefined || bytes === length)) return
  const text = `a frame of type ${type} with ${length} bytes`
  if (type === FrameType.priority) throw new StreamError('frameSizeError', text, id)
  throw new ConnectionError('frameSizeError', text)
}

/** The length of a frame's padding, which its first byte gives. */
export function paddingOf(bytes: Buffer, start: number, end: number): number {
  const padding = bytes[start] ?? Infinity
  if (start === end || padding >= end - start) {
    throw new ConnectionError('protocolError', 'padding exceeds the frame')
  }
  return padding
}

/** Whether the priority at `at` has its stream depend on itself. */
export function dependsOnItself(bytes: Buffer, at: number, id: number): boolean {
  return (bytes.readUInt32BE(at) & 0x7fffffff) === id
}
