import { doubling, DurationHistogram, type Clock } from '../../base/index.ts'
import type { Encodable, WatchResponse } from '../../proto/index.ts'
import type { ReplySink } from '../../rpc/index.ts'

/** Where a watch stream's replies go. */
export type WatchReplies = Pick<ReplySink<WatchResponse>, 'drained' | 'send' | 'sendEncoded'>

/** A millisecond, doubling up to 8.192 s (etcd). */
const newSendTimes = (): DurationHistogram => new DurationHistogram(doubling(0.001, 14))
/** A tenth of a millisecond, doubling up to 52.4288 s (etcd). */
const newRangeTimes = (): DurationHistogram => new DurationHistogram(doubling(0.0001, 20))

/**
 * Histograms of work within calls. etcd always records them. Here the work is so short that two
 * clock reads are a noticeable cost, so they are recorded only with `--metrics extensive`.
 */
export class WorkTimes {
  /** By success. */
  readonly ranges = { true: newRangeTimes(), false: newRangeTimes() }
  /** Watch sends, by type of reply. */
  readonly watch = {
    events: newSendTimes(),
    perEvent: newSendTimes(),
    control: newSendTimes(),
    progress: newSendTimes(),
  }
  readonly #clock: Clock

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** Runs and times a range read. */
  range<Reply>(read: () => Reply): Reply {
    const since = this.#clock.now()
    try {
      const reply = read()
      this.noteRange(since, true)
      return reply
    } catch (error) {
      this.noteRange(since, false)
      throw error
    }
  }

  /** Records a range that started at `since`. */
  noteRange(since: number, success: boolean): void {
    this.ranges[success ? 'true' : 'false'].note(this.#clock.now() - since)
  }

  /** Wraps a reply sink to time the encoding and sending of each reply. */
  watchReplies(replies: WatchReplies): WatchReplies {
    return {
      drained: () => replies.drained(),
      send: (reply) => {
        const since = this.#clock.now()
        const flows = replies.send(reply)
        this.#noteSent(reply, this.#clock.now() - since)
        return flows
      },
      // Used only for large batches of events.
      sendEncoded: (reply) => {
        const since = this.#clock.now()
        const flows = replies.sendEncoded(reply)
        this.watch.events.note(this.#clock.now() - since)
        return flows
      },
    }
  }

  #noteSent({ canceled, created, events }: Encodable<WatchResponse>, took: number): void {
    const count = events?.length ?? 0
    if (count > 0) {
      this.watch.events.note(took)
      this.watch.perEvent.note(took / count)
    } else if (created === true || canceled === true) this.watch.control.note(took)
    else this.watch.progress.note(took)
  }
}
