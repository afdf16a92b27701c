import { isCompacted } from '../../client/index.ts'
import type {
  EtcdMoveEqualityProof,
  EtcdMoveRecord,
  MoveSourceMember,
} from '../state/apply/index.ts'
import {
  compareAll,
  compareChanged,
  differs,
  type MoveComparisonRetrier,
  type KeyWithValueSize,
} from './compare.ts'
import { compareHistory } from './compare-history.ts'
import { copyLeases } from './copy-leases.ts'
import { findMembers, type ProbedSourceMember } from './facts.ts'
import { alarmText, attemptOf, fenceId } from './fence.ts'
import { withSnapshot } from './import-snapshot.ts'
import { renewsWithoutLogin } from './logins.ts'
import { MoveError, type CutOverRequest } from './protocol.ts'
import type { SourceClient } from './source-client.ts'
import type { MoveTarget } from './move-target.ts'

/** Catching up fails after this long without a new revision. */
const STALL_MS = 10_000
const CATCH_UP_POLL_MS = 2
/** The changes are compared again until so few are left for the time of the fence. */
const FEW_KEYS = 128
const ROUNDS_MAX = 5

/** What a preparation needs of the leader. */
export interface CutOverPrepareOptions {
  readonly order: CutOverRequest
  /** Throws once no command wants this cut-over any more. */
  readonly checkWanted: () => void
  /** Rejects if a member of Keelson could not take over. */
  readonly checkMembers: (largest?: KeyWithValueSize) => Promise<void>
}

/** The steps of one cut-over. Each may be repeated by the next leader. */
export class MoveCutOver {
  readonly #source: SourceClient
  readonly #target: MoveTarget
  readonly #record: EtcdMoveRecord

  constructor(source: SourceClient, target: MoveTarget, record: EtcdMoveRecord) {
    this.#source = source
    this.#target = target
    this.#record = record
  }

  /** Does all long work while the source still serves. Returns the record of the next phase. */
  async prepare({
    order,
    checkWanted,
    checkMembers,
  }: CutOverPrepareOptions): Promise<EtcdMoveRecord> {
    const source = this.#source
    const target = this.#target
    const { store } = target.member
    const attempt: MoveComparisonRetrier = (compare) => {
      checkWanted()
      return this.#attempt(compare)
    }
    if (this.#record.hasUnreviewedUsers === true && !order.acceptsUsers) throw usersChanged()
    await this.#checkAlarms()
    await this.#catchUp()
    let comparedRevision = store.revision
    await checkMembers(await compareAll(source, target, attempt))
    target.progress = undefined
    await withSnapshot(source, target, async (snapshot) => {
      await this.#catchUp()
      await compareHistory(snapshot, target, checkWanted)
      // Only a snapshot has the hashes of the passwords. After a restore of etcd, they may differ
      // although the auth revision is the same.
      await target.propose({ auth: snapshot.auth() })
    })
    const found = await findMembers(source, this.#record.source)
    const members = membersToStop(found, order)
    const isLenient = target.member.auth.enabled && (await renewsWithoutLogin(found, source.tls))
    await copyLeases(source, target, 'all')
    for (let round = 0, changed = Infinity; round < ROUNDS_MAX && changed > FEW_KEYS; round++) {
      const revision = await this.#catchUp()
      changed = await compareChanged(source, store, comparedRevision, attempt)
      comparedRevision = revision
    }
    checkWanted()
    const next = { phase: 'fencing', source: this.#record.source, attempt: order.attempt } as const
    return { ...next, comparedRevision, members, renewsWithoutLogin: isLenient }
  }

  /** Fences the source, catches up, and proves both sides equal. */
  async fence(): Promise<EtcdMoveEqualityProof> {
    const source = this.#source
    const { store, auth, identity } = this.#target.member
    const { attempt, comparedRevision = 0 } = this.#record
    await source.setFence(fenceId(identity.clusterId, attempt), true)
    const revision = await this.#catchUp()
    const [keys, leases] = await Promise.all([
      source.keyCount(revision),
      copyLeases(source, this.#target, 'new'),
      compareChanged(source, store, comparedRevision, (compare) => compare()),
    ])
    await this.checkUnchanged(revision)
    if (keys !== store.keyCount) throw differs('the number of keys', revision)
    return { revision, keys, leases, users: auth.users().length, roles: auth.roles().length }
  }

  /** Throws a MoveError unless the fence stands, and nothing has changed behind it. */
  async checkUnchanged(revision: number): Promise<void> {
    const [attempts, now, hasAuth, members] = await Promise.all([
      this.#checkAlarms(),
      this.#source.revision(this.#record.source, revision),
      this.#source.hasAuth(this.#target.member.auth),
      this.#source.startedMembers(),
    ])
    if (!hasAuth) throw usersChanged()
    if (!attempts.includes(this.#record.attempt) || now !== revision) {
      throw new MoveError('source', 'the alarm that blocked writes to etcd was disarmed')
    }
    const joined = members.find(
      ({ name }) => !this.#record.members?.some((one) => one.name === name),
    )
    if (joined !== undefined)
      throw new MoveError('source', `the member ${joined.name} joined etcd during the cut-over`)
  }

  /** Throws if the source has another's alarm. Returns the numbers of the fences that it has. */
  async #checkAlarms(): Promise<readonly number[]> {
    return (await this.#source.alarms()).map((alarm) => {
      const attempt = attemptOf(this.#target.member.identity.clusterId, alarm)
      if (attempt === undefined) throw new MoveError('source', alarmText(alarm))
      return attempt
    })
  }

  /** Waits for the source's present revision, and returns it. */
  async #catchUp(): Promise<number> {
    const { store } = this.#target.member
    const wanted = await this.#source.revision(this.#record.source, store.revision)
    let last = { revision: store.revision, at: performance.now() }
    while (store.revision < wanted) {
      if (store.revision > last.revision) last = { revision: store.revision, at: performance.now() }
      else if (performance.now() - last.at > STALL_MS) {
        const text = `the copy is stuck at revision ${last.revision} of ${wanted}`
        throw new MoveError('target', `${text}; see keelson move status`)
      }
      await this.#target.sleep(CATCH_UP_POLL_MS)
    }
    return wanted
  }

  async #attempt(compare: () => Promise<void>): Promise<void> {
    for (;;) {
      try {
        return await compare()
      } catch (error) {
        if (!isCompacted(error)) throw error
        await this.#catchUp()
      }
    }
  }
}

function membersToStop(
  members: readonly ProbedSourceMember[],
  { silentIsStopped }: CutOverRequest,
): readonly MoveSourceMember[] {
  const silent = members.find(({ reach }) => reach === 'silent' || reach === 'hidden')
  if (silent !== undefined && (silentIsStopped === 'none' || silent.reach === 'hidden')) {
    const remedy = 'if it is down permanently, add --silent-is-stopped'
    const text = `etcd's member ${silent.name} does not answer at ${silent.url}`
    throw new MoveError(
      'source',
      `${text}, so Keelson would not be able to tell when it has stopped; ${remedy}`,
    )
  }
  return members.map(({ name, url, reach }) => ({ name, url, isGone: reach === 'silent' }))
}

/** Behind the fence, etcd 3.4 and 3.5 let any client make such a change. */
export function usersChanged(): MoveError {
  const remedy = 'review them in etcd, and then cut over with --accept-users'
  return new MoveError('users', `etcd's users or roles changed during the cut-over: ${remedy}`)
}
