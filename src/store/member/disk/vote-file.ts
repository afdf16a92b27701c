import {
  decodeJson,
  latin1ToBytes,
  type MemberDataDisk,
  type JsonRecord,
} from '../../../base/index.ts'
import { LostLogError } from '../../raft/core/index.ts'
import type { RaftLogPosition, DurableLog } from '../../raft/log/index.ts'
import { writeRebuildMarker } from './rebuild-marker.ts'
import { readChecksummed, checksummedLine } from './checksummed-file.ts'

/** The vote file's name on disk. */
export const VOTE_FILE = 'promises'

/** What a member must remember even if it loses its log. */
export interface RaftVoteRecord {
  readonly term: number
  readonly vote: bigint
  /** The log has held an entry at least as new. */
  readonly end: RaftLogPosition
  /**
   * A committed entry at or after the last membership change applied here. A member that forgot
   * such a change could be elected by the old voters, or by itself alone.
   */
  readonly committed: RaftLogPosition
  /** The URLs of the peers, from which this member can rebuild. */
  readonly peerUrls: readonly string[]
}

/** Reads the vote file; undefined if it is missing or corrupt. */
export async function readVoteFile(disk: MemberDataDisk): Promise<RaftVoteRecord | undefined> {
  const line = (await readChecksummed(disk, VOTE_FILE))?.line
  const record = line === undefined ? undefined : decodeJson(latin1ToBytes(line))
  return record === undefined ? undefined : decode(record)
}

function decode({ term, vote, end, committed, peerUrls }: JsonRecord): RaftVoteRecord {
  return {
    term: Number(term),
    vote: BigInt(String(vote)),
    end: decodePosition(end),
    committed: decodePosition(committed),
    peerUrls: Array.isArray(peerUrls) ? peerUrls.map(String) : [],
  }
}

function decodePosition(pair: unknown): RaftLogPosition {
  const [index = 0, term = 0] = Array.isArray(pair) ? pair.map(Number) : []
  return { index, term }
}

/** Whether a log that ends at `one` is more up to date than one that ends at `other`. */
export function isNewer(one: RaftLogPosition, other: RaftLogPosition): boolean {
  return one.term > other.term || (one.term === other.term && one.index > other.index)
}

/**
 * Keeps a second copy of the term and vote beside the log, because a member that forgot them could
 * vote twice in one term. Everything else can be rebuilt from peers. They change once per election,
 * so puts are not slowed.
 */
export class VoteFile {
  readonly #disk: MemberDataDisk
  readonly #raftLog: DurableLog
  #record: RaftVoteRecord
  #isBegun = false

  /** Starts from the log, which `openMember` has already reconciled with the file. */
  constructor(disk: MemberDataDisk, raftLog: DurableLog) {
    this.#disk = disk
    this.#raftLog = raftLog
    const { term, vote, commit } = raftLog.hardState()
    const committed = { index: commit, term: raftLog.term(commit) ?? 0 }
    this.#record = { term, vote, end: endOf(raftLog), committed, peerUrls: [] }
  }

  /** What the file holds once the pending saves have finished. */
  get record(): RaftVoteRecord {
    return this.#record
  }

  /** Changes the record at once, and saves it. */
  update(changes: Partial<RaftVoteRecord>): Promise<void> {
    this.#record = { ...this.#record, ...changes }
    return this.save()
  }

  /** Records a membership change at the entry `applied`, and the peers' current URLs. */
  async setMembers(applied: RaftLogPosition, peerUrls: readonly string[]): Promise<void> {
    const before = this.#record
    const committed = applied.index > before.committed.index ? applied : before.committed
    const isNews = committed === applied || peerUrls.join() !== before.peerUrls.join()
    this.#record = { ...before, committed, peerUrls }
    if (isNews && this.#isBegun) await this.save()
  }

  /** Saves the record before the member first votes or acknowledges an entry. */
  async begin(): Promise<void> {
    this.#isBegun = true
    await this.save()
  }

  /**
   * Records the end of the log for the next start. If a leader proved that the log has lost
   * entries, writes the rebuild marker, because the next start could not detect that.
   */
  async close(failure: Error | undefined): Promise<void> {
    if (failure instanceof LostLogError) await writeRebuildMarker(this.#disk, failure.message)
    if (failure !== undefined) return
    const end = endOf(this.#raftLog)
    if (isNewer(end, this.#record.end)) await this.update({ end })
  }

  /**
   * Writes the file as it is known now. The disk keeps the order of these writes, so that an older
   * record never replaces a newer one.
   */
  save(): Promise<void> {
    const { term, vote, end, committed, peerUrls } = this.#record
    const positions = { end: [end.index, end.term], committed: [committed.index, committed.term] }
    const line = JSON.stringify({ term, vote: String(vote), ...positions, peerUrls })
    return this.#disk.writeFile(VOTE_FILE, checksummedLine(line))
  }
}

/** The last entry of a log. */
export function endOf(raftLog: DurableLog): RaftLogPosition {
  const index = raftLog.lastIndex()
  return { index, term: raftLog.term(index) ?? 0 }
}
