import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { bytesToLatin1, crc32c, type JsonRecord } from '../../../base/index.ts'
import {
  codec,
  ConfChangeType,
  EntryType,
  type ConfState,
  type Entry,
  type Member,
  type WalSnapshot,
} from '../../../proto/index.ts'
import {
  changeMembers,
  MembershipError,
  type MemberSet,
  type MembershipChangeStep,
} from '../../state/membership/index.ts'
import { Bucket } from '../buckets.ts'
import type { EtcdDatabase } from '../etcd-database.ts'
import { unreadable } from './errors.ts'
import type { EtcdWalSummary } from './etcd-wal.ts'

const STEP_TYPES: Readonly<Record<number, MembershipChangeStep['type']>> = {
  [ConfChangeType.ConfChangeAddNode]: 'addVoter',
  [ConfChangeType.ConfChangeRemoveNode]: 'remove',
  [ConfChangeType.ConfChangeUpdateNode]: 'update',
  [ConfChangeType.ConfChangeAddLearnerNode]: 'addLearner',
}

const NO_MEMBERS: MemberSet = { members: new Map(), removed: new Set() }

/** A membership change, with the member that its context describes. */
interface EtcdMembershipChange {
  readonly index: number
  readonly step: MembershipChangeStep
  readonly member: Member
}

/**
 * Whether a snapshot restore made the directory and no entry has been added since. A restore writes
 * one entry for each member, and a Raft snapshot at the last of them.
 */
export function isFreshRestore({ confChanges, lastIndex, snapshots }: EtcdWalSummary): boolean {
  const isOnlyMembers = confChanges.length === lastIndex && confChanges.at(-1)?.Term === 1
  return isOnlyMembers && snapshots.at(-1)?.index === lastIndex
}

/** The members that a snapshot restore has named. */
export function restoredMembers(wal: EtcdWalSummary): MemberSet {
  return wal.confChanges.map(changeOf).reduce(applyChange, NO_MEMBERS)
}

/**
 * The members at the end of the log: those of the last Raft snapshot, and the changes since. The
 * database supplies only names and URLs, because etcd 3.4 leaves members of earlier clusters in it.
 */
export async function currentMembers(
  wal: EtcdWalSummary,
  database: EtcdDatabase,
  snapDir: string,
): Promise<MemberSet> {
  const changes = wal.confChanges.map(changeOf)
  const stored = new Map<bigint, Member>()
  for (const { key, value } of database.itemsOf(Bucket.members)) {
    stored.set(idOf(key), parseMember(idOf(key), value))
  }
  const { index, conf } = await lastConfState(wal, snapDir)
  const atSnapshot = [...conf.voters, ...conf.learners].map((id): [bigint, Member] => {
    const member = stored.get(id) ?? changes.find(({ step }) => step.id === id)?.member
    if (member === undefined) throw unreadable(`it has no record of member ${id.toString(16)}`)
    return [id, { ...member, isLearner: conf.learners.includes(id) }]
  })
  const since = changes.filter((change) => change.index > index)
  const atEnd = since.reduce(applyChange, { ...NO_MEMBERS, members: new Map(atSnapshot) })
  const members = new Map(atEnd.members)
  for (const [id, member] of members) {
    const { name, clientURLs } = stored.get(id) ?? member
    members.set(id, { ...member, name, clientURLs })
  }
  const removedBefore = Array.from(database.itemsOf(Bucket.removed), ({ key }) => idOf(key))
  const removed = [...removedBefore, ...atEnd.removed].filter((id) => !members.has(id))
  return { members, removed: new Set(removed) }
}

async function lastConfState(
  { snapshots }: EtcdWalSummary,
  snapDir: string,
): Promise<{ readonly index: number; readonly conf: Pick<ConfState, 'voters' | 'learners'> }> {
  const last = snapshots.at(-1)
  if (last === undefined) throw unreadable('the first segments of its WAL are missing')
  // Every WAL begins with an empty snapshot at index 0.
  if (last.index === 0) return { index: 0, conf: { voters: [], learners: [] } }
  return { index: last.index, conf: last.confState ?? (await readSnapFile(snapDir, last)) }
}

/** Before 3.5, etcd keeps the members of a Raft snapshot only in the file `TERM-INDEX.snap`. */
async function readSnapFile(snapDir: string, { term, index }: WalSnapshot): Promise<ConfState> {
  const name = [term, index].map((part) => part.toString(16).padStart(16, '0')).join('-')
  const path = join(snapDir, `${name}.snap`)
  try {
    const { crc, data } = codec('walpb.SnapFile').decode(await readFile(path))
    const conf = codec('raftpb.Snapshot').decode(data).metadata?.confState
    if (crc === crc32c(data) && conf !== undefined) return conf
  } catch (cause) {
    throw unreadable(`${path} is missing or damaged`, cause)
  }
  throw unreadable(`${path} is damaged`)
}

function changeOf({ Data, Index: index, Type }: Entry): EtcdMembershipChange {
  const change = Type === EntryType.EntryConfChange && codec('raftpb.ConfChange').decode(Data)
  const type = change === false ? undefined : STEP_TYPES[change.type]
  if (change === false || type === undefined) {
    throw unreadable(`entry ${index} is an unknown kind of membership change`)
  }
  const { nodeId: id, context } = change
  return { index, step: { type, id }, member: parseMember(id, context) }
}

/** etcd logs a change before it validates it, so the log holds rejected changes too. */
function applyChange(set: MemberSet, { step, member }: EtcdMembershipChange): MemberSet {
  const record = {
    ID: member.ID,
    raftAttributes: { peerUrls: member.peerURLs, isLearner: step.type === 'addLearner' },
    memberAttributes: { name: member.name, clientUrls: member.clientURLs },
  }
  try {
    return changeMembers(set, [step], record)
  } catch (error) {
    if (error instanceof MembershipError) return set
    throw error
  }
}

/** Reads etcd's JSON form of a member. A removal has none, and a promotion has no URLs. */
function parseMember(ID: bigint, json: Uint8Array): Member {
  const text = Buffer.from(json).toString() || '{}'
  const { name, peerURLs, clientURLs, isLearner } = JSON.parse(text) as JsonRecord
  return {
    ID,
    name: typeof name === 'string' ? name : '',
    peerURLs: Array.isArray(peerURLs) ? peerURLs.map(String) : [],
    clientURLs: Array.isArray(clientURLs) ? clientURLs.map(String) : [],
    isLearner: isLearner === true,
  }
}

function idOf(hexKey: Uint8Array): bigint {
  return BigInt(`0x${bytesToLatin1(hexKey)}`)
}
