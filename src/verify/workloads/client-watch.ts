import { errorText, type Clock, type Timer } from '../../base/index.ts'
import { CompactedError, type Client } from '../../client/index.ts'
import { PROGRESS_INTERVAL_MS } from './limits.ts'
import { keysOf } from './perform.ts'
import type { WatchRecording } from './watch-recording.ts'
import { eventOf } from './wire-state.ts'

/**
 * Records a watch of the client library, which reconnects by itself, until `signal` aborts.
 * `dawdle` runs after each message, to model a slow reader.
 */
export async function tapeClientWatch(
  client: Client,
  clock: Clock,
  tape: WatchRecording,
  signal: AbortSignal,
  dawdle?: () => Promise<void>,
): Promise<void> {
  const { span, startRevision, previousAsked, without } = tape.spec
  const options = {
    startRevision,
    previous: previousAsked,
    progress: true,
    signal,
    withoutPuts: without === 'put',
    withoutDeletes: without === 'delete',
  }
  const watch = client.watch(keysOf(span), options)
  const askAgain = (): Timer =>
    clock.after(PROGRESS_INTERVAL_MS, () => {
      watch.requestProgress()
      timer = askAgain()
    })
  let timer = askAgain()
  try {
    watch.started.then(
      (revision) => {
        tape.startRevision = revision
      },
      () => undefined,
    )
    for await (const message of watch) {
      if (message.type === 'progress') tape.add(message)
      else {
        const events = message.events.map(({ type, kv, previous }) => eventOf(type, kv, previous))
        tape.add({ type: 'events', events })
      }
      await dawdle?.()
    }
  } catch (error) {
    tape.error = errorText(error)
    if (error instanceof CompactedError) tape.compactedAt = error.compactRevision
  } finally {
    timer.cancel()
  }
}
