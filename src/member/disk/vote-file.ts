import { decodeJson, latin1ToBytes, type Disk, type JsonRecord } from '../../base/index.ts'
import { LostLogError, type HardState, type Write } from '../../raft/core/index.ts'
import type { Position, RaftLog } from '../../raft/log/index.ts'
import { writeRebuildMarker } from '../repair/rebuild-marker.ts'
import { readChecksummed, checksummedLine } from './checksummed-file.ts'

/** The file that has them. */
export const VOTE_FILE = 'promises'

/** What a member must not forget, whatever becomes of its log. */
export interface VoteRecord {
  readonly term: number
  readonly vote: bigint
  /** The log has held an entry at least as new. */
  readonly end: Position
  /**
   * An entry that is committed, with all changes of the members that were applied here before it.
   * Who forgot one could be elected by the voters of before, as by itself alone.
   */
  readonly committed: Position
  /** Where the others listen, who can bring back what this member has lost. */
  readonly peerUrls: readonly string[]
}

/** Undefined when there are none, or they do not read. */
export async function readVoteFile(disk: Disk): Promise<VoteRecord | undefined> {
  const line = (await readChecksummed(disk, VOTE_FILE))?.line
  const record = line === undefined ? undefined : decodeJson(latin1ToBytes(line))
  return record === undefined ? undefined : decode(record)
}

function decode({ term, vote, end, committed, peerUrls }: JsonRecord): VoteRecord {
  return {
    term: Number(term),
    vote: BigInt(String(vote)),
    end: decodePosition(end),
    committed: decodePosition(committed),
    peerUrls: Array.isArray(peerUrls) ? peerUrls.map(String) : [],
  }
}

function decodePosition(pair: unknown): Position {
  const [index = 0, term = 0] = Array.isArray(pair) ? pair.map(Number) : []
  return { index, term }
}

/** Whether a log that ends at `one` has been promised more than one that ends at `other`. */
export function isNewer(one: Position, other: Position): boolean {
  return one.term > other.term || (one.term === other.term && one.index > other.index)
}

/**
 * Keeps term and vote a second time, in a file beside the log: a member that forgot them could vote
 * twice in one term. With them it can have everything else from its peers. They change once an
 * election, so that costs a put nothing.
 */
export class VoteFile {
  readonly #disk: Disk
  readonly #raftLog: RaftLog
  #record: VoteRecord
  #isBegun = false

  /** What is in the log counts: whoever opened it has brought both together. */
  constructor(disk: Disk, raftLog: RaftLog) {
    this.#disk = disk
    this.#raftLog = raftLog
    const { term, vote, commit } = raftLog.hardState()
    const committed = { index: commit, term: raftLog.term(commit) ?? 0 }
    this.#record = { term, vote, end: endOf(raftLog), committed, peerUrls: [] }
  }

  /** Makes writes durable in the log, and what they promise here. */
  async append(writes: readonly Write[]): Promise<void> {
    const hardState = writes.findLast((write) => write.hardState !== undefined)?.hardState
    const snapshot = writes.findLast((write) => write.snapshot !== undefined)?.snapshot
    const end = snapshot ?? this.#endWith(writes)
    // Else a crash behind the write would leave a log that seems to have lost its end.
    if (isNewer(this.#record.end, end)) {
      this.#record = { ...this.#record, end }
      await this.save()
    }
    if (!this.#isNews(hardState) && snapshot === undefined) return this.#raftLog.append(writes)
    const { term, vote } = hardState ?? this.#record
    this.#record = { ...this.#record, term, vote, end }
    const done = await Promise.allSettled([this.save(), this.#raftLog.append(writes)])
    for (const each of done) if (each.status === 'rejected') throw each.reason
  }

  /** The members have changed by the entry `applied`, and this is where the others listen now. */
  async setMembers(applied: Position, peerUrls: readonly string[]): Promise<void> {
    const known = this.#record
    const committed = applied.index > known.committed.index ? applied : known.committed
    const isNews = committed === applied || peerUrls.join() !== known.peerUrls.join()
    this.#record = { ...known, committed, peerUrls }
    if (isNews && this.#isBegun) await this.save()
  }

  /** Makes what is known so far durable, before the first promise of this life. */
  async begin(): Promise<void> {
    this.#isBegun = true
    await this.save()
  }

  /**
   * The log ends here, as its next life must find it. One that reads, but was once longer, is in
   * doubt, since that life could not tell.
   */
  async close(failure: Error | undefined): Promise<void> {
    if (failure instanceof LostLogError) await writeRebuildMarker(this.#disk, failure.message)
    if (failure !== undefined) return
    const end = endOf(this.#raftLog)
    if (!isNewer(end, this.#record.end)) return
    this.#record = { ...this.#record, end }
    await this.save()
  }

  /**
   * Writes the file as it is known now. The disk keeps the order of these writes, so that an older
   * record never replaces a newer one.
   */
  save(): Promise<void> {
    const { term, vote, end, committed, peerUrls } = this.#record
    const places = { end: [end.index, end.term], committed: [committed.index, committed.term] }
    const line = JSON.stringify({ term, vote: String(vote), ...places, peerUrls })
    return this.#disk.writeFile(VOTE_FILE, checksummedLine(line))
  }

  /**
   * What the log will not fall behind with these writes: its end, unless a leader replaces that by
   * entries of an earlier term, and so the newer by the older.
   */
  #endWith(writes: readonly Write[]): Position {
    const end = endOf(this.#raftLog)
    const last = writes.findLast(({ entries }) => entries.length > 0)?.entries.at(-1)
    return last !== undefined && isNewer(end, last) ? last : end
  }

  #isNews(hardState: HardState | undefined): boolean {
    const { term, vote } = this.#record
    return hardState !== undefined && (hardState.term !== term || hardState.vote !== vote)
  }
}

/** The last entry of a log. */
export function endOf(raftLog: RaftLog): Position {
  const index = raftLog.lastIndex()
  return { index, term: raftLog.term(index) ?? 0 }
}
