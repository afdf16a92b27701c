import type { Random } from '../../../../src/base/index.ts'
import type { MembershipChangeStep } from '../../../../src/store/state/membership/index.ts'
import { checkTxn } from '../../../../src/store/state/mvcc/index.ts'
import {
  zeros,
  type ConfState,
  type InternalRaftRequest,
  type MembershipMember,
} from '../../../../src/proto/generated/messages.ts'
import { KEYS, LEASES, oneOf, randomDelete, randomPut, randomTxn } from '../mvcc/random-requests.ts'
import { bytes, putOf } from '../mvcc/requests.ts'

/** A committed entry as the member hands it to the state machine. */
export type LogEntry =
  | { readonly type: 'normal'; readonly term: number; readonly request?: InternalRaftRequest }
  | {
      readonly type: 'conf'
      readonly term: number
      readonly steps: readonly MembershipChangeStep[]
      readonly record: MembershipMember | undefined
    }

/** A request with an id, as proposals have, and the given content; `username` proposes it. */
export function requestOf(
  content: Partial<InternalRaftRequest>,
  username = '',
): InternalRaftRequest {
  const header = { ID: 1n, username, authRevision: username === '' ? 0 : Number.MAX_SAFE_INTEGER }
  return { ...zeros['etcdserverpb.InternalRaftRequest'](), header, ...content }
}

/** What a member is added or updated with. */
export function recordOf(id: bigint, ...peerUrls: string[]): MembershipMember {
  return { ID: id, raftAttributes: { peerUrls, isLearner: false }, memberAttributes: undefined }
}

/** Raft's configuration after simple steps, as the tests' stand-in for raft. */
export function confAfter(conf: ConfState, steps: readonly MembershipChangeStep[]): ConfState {
  let { voters, learners } = conf
  for (const { type, id } of steps) {
    if (type === 'update') continue
    voters = voters.filter((other) => other !== id)
    learners = learners.filter((other) => other !== id)
    if (type === 'addVoter') voters = [...voters, id]
    if (type === 'addLearner') learners = [...learners, id]
  }
  return { ...conf, voters, learners }
}

/** The first entries of a new cluster of one voter. */
export const BOOT: readonly LogEntry[] = [
  {
    type: 'conf',
    term: 1,
    steps: [{ type: 'addVoter', id: 1n }],
    record: recordOf(1n, 'http://h:1'),
  },
  { type: 'normal', term: 2 },
]

/** A log of `count` entries that use everything, refusals too; leases are met again often. */
export function randomLog(random: Random, count: number): LogEntry[] {
  const log = [...BOOT]
  let term = 2
  // About where the revision will be: compactions and reads at revisions should often hit.
  let about = 1
  while (log.length < count) {
    const entry = randomEntry(random, term, about)
    if (entry.type === 'normal' && entry.request === undefined) term += 1
    log.push({ ...entry, term })
    about += random.below(2)
  }
  return log
}

function randomEntry(random: Random, term: number, about: number): LogEntry {
  const kind = random.below(100)
  if (kind < 2) return { type: 'normal', term }
  if (kind < 10) return randomConf(random, term)
  const username = oneOf(random, ['root', 'root', 'root', 'u', ''])
  return { type: 'normal', term, request: requestOf(randomContent(random, kind, about), username) }
}

function randomContent(random: Random, kind: number, about: number): Partial<InternalRaftRequest> {
  const ID = oneOf(random, [...LEASES, 0n])
  if (kind < 20) return { leaseGrant: { ID, TTL: oneOf(random, [5, 60, 0, 9_000_000_001]) } }
  if (kind < 25) return { leaseRevoke: { ID } }
  if (kind < 30) return { leaseCheckpoint: { checkpoints: [{ ID, remainingTTL: 3 }] } }
  if (kind < 35) return { compaction: { revision: random.below(about + 2), physical: false } }
  if (kind < 37) return { clusterVersionSet: { ver: oneOf(random, ['3.6.0', '3.7.0', 'x']) } }
  if (kind < 39) {
    const memberAttributes = { name: `m${random.below(3)}`, clientUrls: ['http://c:1'] }
    return { clusterMemberAttrSet: { memberID: BigInt(random.below(5)), memberAttributes } }
  }
  if (kind < 41) {
    // Seldom on, since it refuses nearly all that follows.
    const action = random.below(8) === 0 ? 1 : 2
    return { alarm: { action, memberID: 1n, alarm: 1 + random.below(2) } }
  }
  if (kind < 42) return {}
  if (kind < 47) return randomAuth(random)
  if (kind < 55) return { deleteRange: randomDelete(random) }
  if (kind < 75) return { put: randomPut(random) }
  const txn = randomTxn(random, about, 1)
  try {
    // The services let no other through.
    checkTxn(txn, 128)
    return { txn }
  } catch {
    return { put: putOf({ key: 'a', value: 'instead' }) }
  }
}

/** Users and roles so few that auth is soon enabled, and now and then disabled. */
function randomAuth(random: Random): Partial<InternalRaftRequest> {
  const name = oneOf(random, ['root', 'u'])
  const role = oneOf(random, ['root', 'r'])
  const range = { key: bytes(oneOf(random, KEYS)), rangeEnd: bytes(oneOf(random, ['', ...KEYS])) }
  const hashedPassword = 'aGFzaA=='
  return oneOf(random, [
    { authUserAdd: { name, password: '', hashedPassword, options: undefined } },
    { authUserGrantRole: { user: name, role } },
    { authUserGrantRole: { user: 'root', role: 'root' } },
    { authRoleAdd: { name: role } },
    { authRoleGrantPermission: { name: role, perm: { permType: random.below(3), ...range } } },
    { authEnable: {} },
    { authEnable: {} },
    { authenticate: { name, password: '', simpleToken: 'letters' } },
    oneOf(random, [
      { authDisable: {} },
      { authUserDelete: { name } },
      { authUserChangePassword: { name, password: '', hashedPassword } },
      { authUserRevokeRole: { name, role } },
      { authRoleDelete: { role } },
      { authRoleRevokePermission: { role, ...range } },
    ]),
  ])
}

function randomConf(random: Random, term: number): LogEntry {
  const id = BigInt(random.below(4) + 1)
  const type = oneOf(random, ['addVoter', 'addLearner', 'remove', 'update'] as const)
  const record = random.below(2) === 0 ? undefined : recordOf(id, `http://h:${random.below(6)}`)
  return { type: 'conf', term, steps: [{ type, id }], record }
}
