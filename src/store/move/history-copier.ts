import { CompactedError, fromKey } from '../../client/index.ts'
import { AlarmType } from '../../proto/index.ts'
import type { EtcdMoveRecord } from '../state/apply/index.ts'
import { findMembers, readRoom } from './facts.ts'
import { judgeRoom } from './findings.ts'
import { HistoryWriter } from './history-writer.ts'
import { importHistory, withSnapshot } from './import-snapshot.ts'
import { MoveError } from './protocol.ts'
import { ZERO, type SourceClient } from './source-client.ts'
import type { MoveTarget } from './move-target.ts'
import { findingText } from '../../base/health/finding.ts'

/**
 * A copy that lags further takes a snapshot. For each thousand revisions that etcd sends to a
 * lagging watch, it reads all that the watch lacks into memory.
 */
const WATCH_LAG_MAX = 50_000
/** How often the copy makes sure that it has room, and still follows the same cluster. */
const RECHECK_MS = 1000

/** Keeps the store's keys and history equal to the source's. */
export class HistoryCopier {
  /** Why the copy is not up to date, if that is more than lag. */
  problem: string | undefined
  /** The latest revision that the watch has delivered. It may not be in the log yet. */
  receivedRevision = 0
  readonly #target: MoveTarget

  constructor(target: MoveTarget) {
    this.#target = target
  }

  /** Copies until the source is closed. Resolves early or rejects if it must begin again. */
  async run(source: SourceClient): Promise<void> {
    const target = this.#target
    const record = target.record?.source ? target.record : await this.#begin(source)
    const measureLag = async (): Promise<number> => {
      const copied = target.member.store.revision
      return (await source.revision(record.source, copied)) - copied
    }
    let lag = await measureLag()
    this.#checkSpace()
    if (record.phase === 'copying') {
      await this.#import(source)
      await target.advance({ ...record, phase: 'following' })
      lag = await measureLag()
    }
    // Snapshots are repeated only while they help.
    for (let before = Infinity; lag > WATCH_LAG_MAX && lag < before / 2; lag = await measureLag()) {
      before = lag
      await this.#import(source)
    }
    try {
      await this.#follow(source, record.source, lag + WATCH_LAG_MAX)
    } catch (error) {
      if (!(error instanceof CompactedError)) throw error
      const cause =
        `etcd has compacted its history up to revision ${error.compactRevision}, past the ` +
        `copy at ${target.member.store.revision}; catching up from a new snapshot`
      target.log.warn(cause)
      await this.#import(source, cause)
    }
  }

  async #begin(source: SourceClient): Promise<EtcdMoveRecord> {
    const { cluster } = await source.head()
    // It rejects if the endpoints lead to several clusters.
    await findMembers(source, cluster)
    const record = { phase: 'copying', source: cluster, attempt: 0 } as const
    await this.#target.advance(record)
    return record
  }

  async #import(source: SourceClient, cause?: string): Promise<void> {
    const target = this.#target
    const members = await findMembers(source, target.record?.source ?? '')
    const room = judgeRoom(await readRoom(target.flags, members, target.member.store.historyBytes))
    if (room.level === 'failure') throw new MoveError('target', findingText(room))
    this.problem = cause
    await withSnapshot(source, target, async (snapshot) => {
      await target.propose({ auth: snapshot.auth() })
      await importHistory(snapshot, target)
    })
  }

  async #follow(source: SourceClient, cluster: string, lagMax: number): Promise<void> {
    const writer = new HistoryWriter(this.#target)
    // From the revision that the store has already: an older etcd drops the deletes of the revision
    // that it compacts at, and does not cancel a watch that starts there.
    const options = { startRevision: writer.revision, signal: writer.failed }
    const watch = source.client.watch(fromKey(ZERO), options)
    await watch.started
    this.problem = undefined
    let checkedAt = performance.now()
    try {
      for await (const message of watch) {
        if (message.type !== 'events' || message.revision <= writer.revision) continue
        this.receivedRevision = message.revision
        if (performance.now() - checkedAt > RECHECK_MS) {
          this.#checkSpace()
          if ((await source.revision(cluster, message.revision)) > message.revision + lagMax) return
          checkedAt = performance.now()
        }
        await writer.add(
          message.revision,
          message.events.map(({ kv }, sub) => ({ sub, kv })),
        )
      }
    } finally {
      await writer.end()
    }
  }

  #checkSpace(): void {
    const { alarms } = this.#target.member.status()
    if (!alarms.some(({ alarm }) => alarm === AlarmType.NOSPACE)) return
    const remedy = 'raise --quota-backend-bytes, free its disk, or compact etcd'
    throw new MoveError('target', `Keelson is out of space (alarm NOSPACE): ${remedy}`)
  }
}
