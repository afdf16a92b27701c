import { sleep, type Clock, type Timer } from '../../base/index.ts'
import { method, type WatchRequest, type WatchResponse } from '../../proto/index.ts'
import { RpcError, type RpcChannel, type ClientStream } from '../../rpc/index.ts'
import { PROGRESS_INTERVAL_MS } from './limits.ts'
import type { WatchRecording } from './watch-recording.ts'
import { bytesOf, eventOfWire } from './wire-state.ts'

const watchMethod = method('etcdserverpb.Watch', 'Watch')
const RETRY_MS = 200

/**
 * Records watches on one raw stream until `signal` aborts, so that no client logic can hide a
 * member's mistakes. When the stream ends, a new one from `openChannel` resumes after the last
 * complete revision. `dawdle` runs after each response, to model a slow reader.
 */
export async function tapeMemberWatches(
  openChannel: () => RpcChannel | Promise<RpcChannel>,
  clock: Clock,
  tapes: readonly WatchRecording[],
  signal: AbortSignal,
  dawdle?: () => Promise<void>,
): Promise<void> {
  while (!signal.aborted && tapes.some(({ outrun }) => !outrun)) {
    try {
      const channel = await openChannel()
      for await (const response of openWatches(channel, clock, tapes, signal)) {
        take(response, tapes)
        if (tapes.every(({ outrun }) => outrun)) return
        await dawdle?.()
      }
    } catch (error) {
      if (!(error instanceof RpcError)) throw error
    }
    await sleep(clock, RETRY_MS, signal).catch(() => undefined)
  }
}

/** Each watch's ID is its position in `tapes`, starting at 1. */
async function* openWatches(
  channel: RpcChannel,
  clock: Clock,
  tapes: readonly WatchRecording[],
  signal: AbortSignal,
): AsyncGenerator<WatchResponse> {
  const stream: ClientStream<WatchRequest, WatchResponse> = channel.stream(watchMethod, { signal })
  const askAgain = (): Timer =>
    clock.after(PROGRESS_INTERVAL_MS, () => {
      stream.send({ progressRequest: {} })
      timer = askAgain()
    })
  let timer = askAgain()
  try {
    for (const [at, tape] of tapes.entries()) {
      if (tape.outrun) continue
      const { span, previousAsked: prevKv } = tape.spec
      const key = bytesOf(span.key)
      const rangeEnd = bytesOf(span.end ?? '')
      const { next: startRevision } = tape
      stream.send({ createRequest: { key, rangeEnd, startRevision, prevKv, watchId: at + 1 } })
    }
    yield* stream
  } finally {
    timer.cancel()
    stream.cancel()
  }
}

function take(response: WatchResponse, tapes: readonly WatchRecording[]): void {
  const { created, canceled, compactRevision, watchId } = response
  const revision = response.header?.revision ?? 0
  const tape = tapes[watchId - 1]
  if (tape === undefined) {
    // A progress notification applies to all watches of the stream.
    if (created || canceled) throw new RpcError('Unknown', `refused: ${response.cancelReason}`)
    for (const each of tapes) if (!each.outrun) each.add({ type: 'progress', revision })
  } else if (canceled) {
    if (compactRevision === 0) throw new RpcError('Unknown', 'the member canceled the watch')
    tape.compactedAt = compactRevision
  } else if (created) {
    if (tape.startRevision === 0) tape.startRevision = revision + 1
  } else if (response.events.length === 0) tape.add({ type: 'progress', revision })
  else {
    const events = response.events.flatMap((event) => eventOfWire(event) ?? [])
    tape.add({ type: 'events', events })
  }
}
