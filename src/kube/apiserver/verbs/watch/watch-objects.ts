import type { Clock } from '../../../../base/index.ts'
import type { WatchCache } from '../../storage/watch-cache.ts'
import { splitSelection, type ConvertedObjectSelection } from '../../crd/converted-selection.ts'
import { StoredObject } from '../../storage/stored-object.ts'
import { checkDecrypted, waitFor } from '../list-objects.ts'
import { WatcherWakeupRunner } from './watcher-wakeup-runner.ts'
import { stateOf, ApiWatchEventFeed, type StoredWatchEvent } from './api-watch-event-feed.ts'
import type { ParsedWatchOptions } from './watch-options.ts'

/** Where a watcher's events go. */
export interface ApiWatchSink {
  readonly send: (event: StoredWatchEvent) => void
  /** Whether the client is applying backpressure. */
  readonly isFull: () => boolean
  readonly onDrain: (listener: () => void) => void
  readonly onClose: (listener: () => void) => void
}

/** Converts objects to the watched version. Rejects with `ApiError`. */
export type WatchVersionConverter = (
  objects: readonly StoredObject[],
) => Promise<readonly StoredObject[]>

const BOOKMARK_MS = 60_000
/** A last bookmark is sent this long before the timeout, for the next watch to resume from. */
const LAST_BOOKMARK_MS = 2000

/** Sends events until the timeout or until the client disconnects. Throws `ApiError`. */
export async function watchObjects(
  registry: WatchCache,
  clock: Clock,
  options: ParsedWatchOptions,
  sink: ApiWatchSink,
  inVersion?: WatchVersionConverter,
): Promise<void> {
  const { from, wantsBookmarks, catchesUp, timeoutMs } = options
  const { stored: selection = options.selection, accepts }: Partial<ConvertedObjectSelection> =
    inVersion === undefined ? {} : splitSelection(options.selection)
  const waker = new WatcherWakeupRunner()
  sink.onClose(() => waker.end())
  sink.onDrain(() => waker.wake())
  const end = clock.now() + timeoutMs
  const ending = clock.after(timeoutMs, () => waker.end())
  let isBookmarkDue = catchesUp
  const nextBookmark = () =>
    clock.after(Math.min(BOOKMARK_MS, end - LAST_BOOKMARK_MS - clock.now()), () => {
      isBookmarkDue = true
      waker.wake()
    })
  let forget = (): void => {}
  let bookmarking = wantsBookmarks && !catchesUp ? nextBookmark() : undefined
  try {
    if (from === undefined || catchesUp) await registry.latest()
    if (from !== undefined) await waitFor(registry, from)
    checkDecrypted(registry, selection)
    // Convert in batches first; the per-event conversions then hit the cache.
    if (inVersion !== undefined && options.sendsState) {
      await inVersion(stateOf(registry, selection))
    }
    const feed = new ApiWatchEventFeed(registry, { ...options, selection })
    forget = feed.listen(() => waker.wake())
    const next = (): StoredWatchEvent | undefined => {
      if (sink.isFull()) return undefined
      const event = feed.next()
      if (event !== undefined || !isBookmarkDue) return event
      isBookmarkDue = false
      if (end - clock.now() > LAST_BOOKMARK_MS) bookmarking = nextBookmark()
      return feed.bookmark()
    }
    await waker.run(() => {
      checkDecrypted(registry, selection)
      for (let event = next(); event !== undefined; event = next()) {
        if (inVersion !== undefined) {
          return converted(event, inVersion, accepts).then((seen) => seen && sink.send(seen))
        }
        sink.send(event)
      }
      return undefined
    })
  } finally {
    forget()
    ending.cancel()
    bookmarking?.cancel()
  }
}

/** The event in the watched version. Undefined if `accepts` selects neither of its states. */
async function converted(
  event: StoredWatchEvent,
  inVersion: WatchVersionConverter,
  accepts: ConvertedObjectSelection['accepts'],
): Promise<StoredWatchEvent | undefined> {
  if (event.type === 'BOOKMARK') return event
  const earlier = accepts && event.before ? [event.before] : []
  const [stored = event.stored, before] = await inVersion([event.stored, ...earlier])
  const isIn = accepts?.(stored) ?? true
  if (before === undefined || isIn === accepts?.(before))
    return isIn ? { ...event, stored } : undefined
  if (isIn) return { ...event, type: 'ADDED', stored }
  const last = new StoredObject(stored.path, stored.revision, before.text)
  return { ...event, type: 'DELETED', stored: last }
}
