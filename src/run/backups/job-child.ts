import { once } from 'node:events'
import { writeFile } from 'node:fs/promises'
import { addAbortSignal } from 'node:stream'
import { isS3Url, openPlace, surveyBackups, takeBackup } from '../../backup/archive/index.ts'
import { lowerPriority, type Location, type Place } from '../../backup/archive/index.ts'
import { errorText } from '../../base/index.ts'
import { makeFolder } from '../../os/index.ts'
import type { Order, Outcome } from './jobs.ts'

const EXIT_USAGE = 2
/** A job fails if no byte moves for this long, as on a network file system that hangs. */
const STALL_MS = 10 * 60_000
/** When memory runs out, Linux is to kill this process before the member. */
const OOM_SCORE_ADJUSTMENT = '800'

/** The child process of `runJob`. If its parent ends, it cleans up and ends too. */
export async function runJobChild(): Promise<number> {
  if (process.send === undefined) {
    console.error('keelson: only a member starts this command; see keelson snapshot --help')
    return EXIT_USAGE
  }
  lowerPriority()
  writeFile('/proc/self/oom_score_adj', OOM_SCORE_ADJUSTMENT).catch(() => undefined)
  // Ctrl-C and systemd signal the parent too, which then stops this process.
  for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => {})
  const stopping = new AbortController()
  process.once('disconnect', () => stopping.abort())
  process.on('message', ({ type }: Order) => type === 'stop' && stopping.abort())
  process.on('uncaughtException', (error) => end({ failure: errorText(error) }))
  const [order] = (await once(process, 'message')) as [Order]
  await perform(order, stopping.signal).then(
    (result) => end({ result }),
    (error: unknown) => end({ failure: errorText(error) }),
  )
  return new Promise(() => {})
}

async function perform(order: Order, signal: AbortSignal): Promise<unknown> {
  if (order.type === 'survey' || order.type === 'take') {
    const stall = setTimeout(() => {
      end({ failure: `no data has moved for ${STALL_MS / 60_000} minutes` })
    }, STALL_MS)
    const place = watchedPlace(order.input.location, signal, stall)
    // The member may have started while the folder could not be made. The job reports that.
    const { url } = order.input.location
    if (!isS3Url(url)) await makeFolder(url).catch(() => undefined)
    if (order.type === 'survey') return surveyBackups(place, order.input.now, order.input.verified)
    return takeBackup(
      place,
      order.input,
      watched(addAbortSignal(signal, process.stdin), stall),
      signal,
    )
  }
  if (order.type === 'volumes') {
    return (await import('./volumes/scheduled.ts')).takeVolumes(order.input, signal)
  }
  // The parent removes what these jobs leave.
  const giveUp = (): void => end({ failure: 'the restore was stopped' })
  if (order.type === 'stop' || signal.aborted) return giveUp()
  signal.addEventListener('abort', giveUp)
  if (order.type === 'inspect') return (await import('./inspect.ts')).inspect(order.input.file)
  const { restoreBackup } = await import('../../backup/index.ts')
  return restoreBackup(order.input, () => {})
}

function watchedPlace(location: Location, signal: AbortSignal, stall: NodeJS.Timeout): Place {
  const place = openPlace(location, process.env, signal)
  const read = place.read.bind(place)
  return Object.assign(place, { read: (name: string) => watched(read(name), stall) })
}

async function* watched(
  pieces: AsyncIterable<Uint8Array>,
  stall: NodeJS.Timeout,
): AsyncGenerator<Uint8Array, void, void> {
  for await (const piece of pieces) {
    stall.refresh()
    yield piece
  }
}

/** `process.exit` would wait for a thread that hangs in the file system. */
function end(outcome: Outcome): void {
  process.send?.(outcome, undefined, undefined, () => process.kill(process.pid, 'SIGKILL'))
}
