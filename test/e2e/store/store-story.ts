import { createHash } from 'node:crypto'
import { method, type KeyValue } from '../../../src/proto/index.ts'
import { allKeys, kvText, putOf } from '../../store/state/mvcc/requests.ts'
import type { MemberAddress } from '../../harness/store/address.ts'
import type { ServingMember } from '../../harness/store/lone-member.ts'

// For tests that move data between etcd and Keelson: fills a store, and describes what it holds.

const put = method('etcdserverpb.KV', 'Put')
const del = method('etcdserverpb.KV', 'DeleteRange')
const range = method('etcdserverpb.KV', 'Range')
const compact = method('etcdserverpb.KV', 'Compact')
const grant = method('etcdserverpb.Lease', 'LeaseGrant')
const leases = method('etcdserverpb.Lease', 'LeaseLeases')
const hashKv = method('etcdserverpb.Maintenance', 'HashKV')
const timeToLive = method('etcdserverpb.Lease', 'LeaseTimeToLive')

/** Updates, deletes, leases, a compaction, and bytes of all kinds. */
export async function fill({ channel }: ServingMember, lease: bigint): Promise<void> {
  await channel.unary(grant, { ID: lease, TTL: 3600 })
  await channel.unary(grant, { ID: lease + 1n, TTL: 7200 })
  for (let at = 0; at < 300; at++) {
    const value = String.fromCharCode(at % 256).repeat(at * 7)
    await channel.unary(
      put,
      putOf({ key: `key ${at % 90}`, value, lease: at % 7 === 0 ? lease : 0n }),
    )
  }
  await channel.unary(put, putOf({ key: 'large', value: 'x'.repeat(1_000_000) }))
  const { header } = await channel.unary(put, putOf({ key: '\0\xff', value: '' }))
  await channel.unary(compact, { revision: (header?.revision ?? 0) - 150, physical: true })
  await channel.unary(del, { key: Buffer.from('key 1'), rangeEnd: Buffer.from('key 3') })
}

/** Revision, the hash of history, all keys with their revisions and leases, and the leases. */
export async function storyOf({ channel }: ServingMember): Promise<readonly string[]> {
  const { header, kvs } = await channel.unary(range, allKeys())
  const { compactRevision, hash } = await channel.unary(hashKv, {})
  const { leases: ids } = await channel.unary(leases, {})
  const texts = ids.map(async ({ ID }) => {
    const { grantedTTL, keys } = await channel.unary(timeToLive, { ID, keys: true })
    const names = keys.map((key) => Buffer.from(key).toString())
    return `lease ${ID} ${grantedTTL} ${names.toSorted().join()}`
  })
  const history = `hash ${hash} above ${compactRevision}`
  return [
    `${header?.revision}`,
    history,
    ...kvs.map(shortText),
    ...(await Promise.all(texts)).toSorted(),
  ]
}

/** Long values by their hash: a difference shall fit a screen. */
function shortText(kv: KeyValue): string {
  const text = kvText(kv)
  const hash = createHash('sha256').update(text).digest('hex').slice(0, 8)
  return text.length > 100 ? `${text.slice(0, 40)}..${hash}..${text.slice(-40)}` : text
}

/** Flags that make a member of a new cluster of a backup. */
export function restoreFlags(place: MemberAddress, dataDir: string): readonly string[] {
  const { cluster, name, peer } = place
  const urls = [`--initial-advertise-peer-urls=${peer}`, `--initial-cluster=${cluster}`]
  return [`--data-dir=${dataDir}`, `--name=${name}`, ...urls]
}
