// The calls to the store. They use etcd's public API and `/metrics`, so any etcd serves them. Only
// times, authors and load need Keelson.
import { hash } from 'node:crypto'
import type { MemberInfo } from '../../../client/index.ts'
import { leftToStatus } from '../../../kube/health/finding.ts'
import { hasQuorum, nameOf } from '../../../store/health/members.ts'
import { judgeMembers, judgeQuorum, type MemberStatusResult } from '../../../store/health/quorum.ts'
import { checkLoad } from '../../../store/health/store.ts'
import { bytesToLatin1, latin1ToBytes, showId } from '../../../base/index.ts'
import { compare, op, prefix as withPrefix, type WatchEvent } from '../../../client/index.ts'
import { AlarmAction, AlarmType, method } from '../../../proto/index.ts'
import type { ConsoleStoreCalls } from '../../protocol/index.ts'
import {
  CallError,
  failureOf,
  isDenial,
  type ConsoleCallContext,
  type ConsoleCallHandlers,
  type ConsoleStoreAccess,
} from '../call.ts'
import { changedKeys } from './changes.ts'
import { readFolder } from './folder.ts'
import { loadHandlers } from './load.ts'
import { sampleMembers } from './member-sampler.ts'
import {
  byteString,
  flag,
  idBits,
  invalid,
  keyBytes,
  revisionNumber,
  valueBytes,
} from './params.ts'
import { keyPastHandlers } from './past/index.ts'
import { readableRanges } from './readable.ts'
import { readHistory, readVersion } from './versions.ts'

const alarmMethod = method('etcdserverpb.Maintenance', 'Alarm')
const STATUS_MS = 3000
const LEASE_KEYS_MAX = 1000

/** The handlers of the store's calls. */
export const storeHandlers: ConsoleCallHandlers<ConsoleStoreCalls, ConsoleStoreAccess> = {
  ...keyPastHandlers,
  ...loadHandlers,

  'store.members': (_, context) => sampleMembers(context),

  async *'store.votes'(_, context) {
    const voters = (await askMembers(context)).filter(({ isLearner }) => !isLearner)
    yield voters.map(({ name, status }) => ({ name, isUp: Boolean(status?.leader) }))
  },

  async *'store.findings'(_, context) {
    if (context.readFaults) return yield await context.readFaults(context.signal)
    const { client, signal } = context
    const [members, isHeld, load = []] = await Promise.all([
      askMembers(context),
      hasQuorum(client),
      checkLoad(client, { signal }),
    ])
    const rest = leftToStatus('API servers, clocks, backups and certificates')
    yield [...judgeMembers(members), judgeQuorum(members, isHeld), ...load, rest]
  },

  async *'store.disarm'({ member, type }, { client, signal }) {
    if (type !== 'NOSPACE' && type !== 'CORRUPT') throw invalid('the alarm', 'NOSPACE or CORRUPT')
    const alarm = { memberID: idBits(member), alarm: AlarmType[type] }
    await client.call(alarmMethod, { ...alarm, action: AlarmAction.DEACTIVATE }, { signal })
    yield null
  },

  async *'store.folder'(span, context) {
    const prefix = byteString(span.prefix, 'the prefix')
    for (const bound of span.until === undefined ? [span.from] : [span.from, span.until]) {
      if (!byteString(bound, 'a bound').startsWith(prefix))
        throw invalid('a bound', 'in the folder')
    }
    yield await readFolder(span, revisionNumber(span.revision ?? 0), context)
  },

  async *'store.changes'({ prefix }, context) {
    const keys = withPrefix(latin1ToBytes(byteString(prefix, 'the prefix')))
    yield* changedKeys(keys, createsOrDeletes, context)
  },

  async *'store.readable'({ user }, { client, signal }) {
    if (typeof user !== 'string') throw invalid('the user', 'a name')
    yield await readableRanges(client, user, signal)
  },

  async *'store.key'(params, context) {
    const key = keyBytes(params.key)
    const options = { withValue: flag(params.withValue, 'withValue'), signal: context.signal }
    const revision = revisionNumber(params.revision ?? 0)
    if (revision > 0) return yield await readVersion(context.client, key, { ...options, revision })
    for await (const _ of changedKeys(key, () => true, context)) {
      yield await readVersion(context.client, key, options)
    }
  },

  async *'store.history'({ key, revision }, { client, signal }) {
    yield await readHistory(client, keyBytes(key), revisionNumber(revision), signal)
  },

  async *'store.value'({ key, revision }, { client, signal }) {
    const options = { withValue: true, revision: revisionNumber(revision), signal }
    const found = await readVersion(client, keyBytes(key), options)
    if (found?.value === undefined)
      throw new CallError('notFound', 'the key did not exist at that revision')
    yield found.value
  },

  async *'store.put'(params, { client, signal }) {
    const key = keyBytes(params.key)
    const expected = revisionNumber(params.modRevision)
    const put = op.put(key, valueBytes(params.value), { ignoreLease: expected > 0 })
    const swap = client.txn().if(compare.modRevision(key).equals(expected)).then(put)
    yield (await swap.commit({ signal })).succeeded
  },

  async *'store.delete'(params, { client, signal }) {
    const key = keyBytes(params.key)
    const isUnchanged = compare.modRevision(key).equals(revisionNumber(params.modRevision))
    yield (await client.txn().if(isUnchanged).then(op.delete(key)).commit({ signal })).succeeded
  },

  async *'store.leases'(_, { client, signal }) {
    // The store's order, by expiry, changes with every renewal.
    yield Array.from(BigUint64Array.from(await client.lease.list({ signal })).sort(), showId)
  },

  async *'store.lease'({ id, withKeys }, { client, signal }) {
    const options = { keys: flag(withKeys, 'withKeys'), signal }
    const { ttl, grantedTtl, keys } = await client.lease.timeToLive(leaseId(id), options)
    const names = sortedNames(keys)
    const lease = { ttl, grantedTtl, keys: names.slice(0, LEASE_KEYS_MAX), keyCount: keys.length }
    yield ttl < 0 ? null : { ...lease, keysDigest: digestOf(names) }
  },

  // etcd has no conditional revoke, so the keys are compared just before it.
  async *'store.revoke'({ id, keysDigest }, { client, signal }) {
    const { ttl, keys } = await client.lease.timeToLive(leaseId(id), { keys: true, signal })
    if (ttl < 0) throw new CallError('notFound', 'The lease has expired or was revoked meanwhile.')
    const isSame = digestOf(sortedNames(keys)) === keysDigest
    if (isSame) await client.lease.revoke(leaseId(id), { signal })
    yield isSame
  },
}

function sortedNames(keys: readonly Uint8Array[]): string[] {
  return keys.map((key) => bytesToLatin1(key)).toSorted()
}

function digestOf(names: readonly string[]): string {
  return hash('sha256', JSON.stringify(names))
}

function createsOrDeletes({ type, kv }: WatchEvent): boolean {
  return type === 'delete' || kv.version === 1
}

/** Unlike a member's id, a lease's is signed. */
function leaseId(given: unknown): bigint {
  return BigInt.asIntN(64, idBits(given))
}

async function askMembers(
  context: ConsoleStoreAccess & ConsoleCallContext,
): Promise<readonly MemberStatusResult[]> {
  const { client, connectTo, signal } = context
  const ask = async (member: MemberInfo): Promise<MemberStatusResult> => {
    const [endpoint = ''] = member.clientUrls
    const known = { name: nameOf(member), endpoint, isLearner: member.isLearner }
    if (endpoint === '') return known
    // A client keeps connections only to its own endpoints.
    const own = connectTo(endpoint)
    try {
      return { ...known, status: await own.status(endpoint, { signal, timeoutMs: STATUS_MS }) }
    } catch (error) {
      // A member that refuses this user is not down.
      if (isDenial(failureOf(error))) throw error
      return known
    } finally {
      own.close()
    }
  }
  return Promise.all((await client.members({ serializable: true, signal })).map(ask))
}
