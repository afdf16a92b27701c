import { ClientError, CompactedError, fromKey, op, type Client } from '../index.ts'
import { EventType, type WatchResponse } from '../../proto/index.ts'
import type { Change } from './batches.ts'
import { copyKeys } from './copy-keys.ts'
import { lookAt } from './inspect.ts'
import { POSITION_KEY } from './position.ts'
import { Target } from './target.ts'

/** Is told how a migration goes. */
export interface MigrationWatcher {
  /** So many keys of all that this run has to copy are there. */
  onCopied(keys: number, all: number): void
  /** All keys are there as they stood at `revision`; what changed since comes now. */
  onFollow(revision: number): void
  /** A cluster does not answer; it goes on when that does. */
  onTrouble(error: ClientError): void
}

const COMPACTED = 'revision has been compacted'

/** Fills one cluster with another's keys and keeps it so. */
export class Migration {
  /** The target stands as the source did at this revision; 0 while keys are being copied. */
  reached = 0
  readonly target: Target
  readonly #source: Client
  readonly #watcher: MigrationWatcher

  private constructor(source: Client, target: Target, watcher: MigrationWatcher) {
    this.#source = source
    this.target = target
    this.#watcher = watcher
  }

  /** Throws MigrateError when the target is not to be filled from this source. */
  static async open(source: Client, target: Client, watcher: MigrationWatcher): Promise<Migration> {
    const { source: cluster } = await lookAt(source)
    return new Migration(source, await Target.open(target, cluster), watcher)
  }

  /** Copies, and then follows the source, over any fault, until `signal` aborts. */
  async run(signal: AbortSignal, pause: () => Promise<void>): Promise<void> {
    while (!signal.aborted) {
      try {
        await this.#copy(signal)
        await this.#follow(signal)
      } catch (error) {
        if (signal.aborted) return
        if (isCompacted(error)) await this.#startAnew()
        else if (!(error instanceof ClientError) || error.code === 'refused') throw error
        else {
          this.#watcher.onTrouble(error)
          await pause()
        }
      }
    }
  }

  /** What the source has forgotten cannot be followed: its keys are compared with the target's. */
  async #startAnew(): Promise<void> {
    this.reached = 0
    const now = await lookAt(this.#source)
    await this.target.write([], { ...now, copied: '', stale: true })
  }

  async #copy(signal: AbortSignal): Promise<void> {
    // Before the first key: whoever goes on from there knows of which revision it is.
    if (this.target.position === undefined) {
      await this.target.write([], { ...(await lookAt(this.#source)), copied: '' })
    }
    const { position } = this.target
    if (position?.copied === undefined) return
    const { count } = await this.#source.range(fromKey(Buffer.from(position.copied, 'hex')), {
      countOnly: true,
      signal,
    })
    let copied = 0
    await copyKeys(this.#source, this.target, position, signal, (keys) => {
      copied += keys
      this.#watcher.onCopied(copied, Math.max(count, copied))
    })
  }

  async #follow(signal: AbortSignal): Promise<void> {
    const { position } = this.target
    if (position === undefined) return
    this.reached = position.revision
    this.#watcher.onFollow(position.revision)
    const options = { startRevision: position.revision + 1, signal }
    for await (const response of this.#source.watchResponses(fromKey(''), options)) {
      // No revision is without a change. What else tells of one, etcd before 3.4.25 and 3.5.8 sends
      // ahead of changes that are still to come.
      const revision = response.events.at(-1)?.kv?.modRevision
      if (revision === undefined) continue
      await this.target.write(changesOf(response), { source: position.source, revision })
      this.reached = revision
    }
  }
}

/** What a response leaves behind: the last change of each key. */
function changesOf({ events }: WatchResponse): Change[] {
  const last = new Map<string, Change>()
  for (const { type, kv } of events) {
    const key = kv?.key ?? Buffer.of()
    const name = Buffer.from(key).toString('latin1')
    if (name === POSITION_KEY) continue
    const value = kv?.value ?? Buffer.of()
    const change = type === EventType.DELETE ? op.delete(key) : op.put(key, value)
    last.set(name, { op: change, bytes: key.length + value.length })
  }
  return [...last.values()]
}

function isCompacted(error: unknown): boolean {
  if (error instanceof CompactedError) return true
  return error instanceof ClientError && error.message.includes(COMPACTED)
}
