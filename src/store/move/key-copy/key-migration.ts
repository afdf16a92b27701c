import { ClientError, isCompacted, op, prefix, type Client } from '../../../client/index.ts'
import { EventType, type WatchResponse } from '../../../proto/index.ts'
import type { MigrationKeyChange } from './batches.ts'
import { copyKeys, spanAfter } from './copy-keys.ts'
import { lookAt } from './inspect.ts'
import { POSITION_KEY, type MigrationPosition } from './position.ts'
import type { MigrationSource } from './source.ts'
import { MigrationTarget } from './migration-target.ts'

/** Receives a migration's progress. */
export interface MigrationProgressListener {
  /** `keys` of the `all` keys that this run must copy have been copied. */
  onCopied(keys: number, all: number): void
  /** The copy of `revision` is complete, and later changes are now followed. */
  onFollow(revision: number): void
  /** A cluster is unreachable. The migration resumes when it is back. */
  onTrouble(error: ClientError): void
}

/** Copies one cluster's keys to another and keeps them in sync. */
export class KeyMigration {
  /** The source revision that the target equals. 0 while keys are being copied. */
  reached = 0
  readonly target: MigrationTarget
  readonly #source: MigrationSource
  readonly #watcher: MigrationProgressListener

  private constructor(
    source: MigrationSource,
    target: MigrationTarget,
    watcher: MigrationProgressListener,
  ) {
    this.#source = source
    this.target = target
    this.#watcher = watcher
  }

  /** Throws MigrateError if the target must not be filled from this source. */
  static async open(
    source: MigrationSource,
    target: Client,
    watcher: MigrationProgressListener,
  ): Promise<KeyMigration> {
    return new KeyMigration(source, await MigrationTarget.open(target, source), watcher)
  }

  /** Copies and then follows the source until `signal` aborts, retrying after faults. */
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

  /** The source has compacted changes that were still needed: copy again, deleting stale keys. */
  async #startAnew(): Promise<void> {
    this.reached = 0
    await this.target.write([], { ...(await this.#firstPosition()), stale: true })
  }

  async #firstPosition(): Promise<MigrationPosition> {
    const { revision } = await lookAt(this.#source.client)
    return { source: this.#source.name, revision, copied: '' }
  }

  async #copy(signal: AbortSignal): Promise<void> {
    // Record the revision before the first key, so that a resumed run copies the same one.
    if (this.target.position === undefined) {
      await this.target.write([], await this.#firstPosition())
    }
    const { position } = this.target
    if (position?.copied === undefined) return
    const { count } = await this.#source.client.range(spanAfter(this.#source, position.copied), {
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
    const keys = prefix(this.#source.prefix)
    for await (const response of this.#source.client.watchResponses(keys, options)) {
      // Progress notices are ignored. Every revision has an event, and etcd before 3.4.25 and 3.5.8
      // may send a notice ahead of events that it has yet to deliver.
      const revision = response.events.at(-1)?.kv?.modRevision
      if (revision === undefined) continue
      await this.target.write(changesOf(response), { source: position.source, revision })
      this.reached = revision
    }
  }
}

/** The last change of each key in a response. */
function changesOf({ events }: WatchResponse): MigrationKeyChange[] {
  const last = new Map<string, MigrationKeyChange>()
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
