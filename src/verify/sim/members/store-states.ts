// The contents of a store as text, from a running member and from a snapshot file.
import type { EtcdDatabase } from '../../../store/snapshot/index.ts'
import { bytesToLatin1 } from '../../../base/index.ts'
import type { RunningMember } from '../../../store/member/index.ts'
import type { KeyValue, Permission } from '../../../proto/index.ts'
import { liveKeys, readKey } from '../../../store/state/mvcc/index.ts'

/** What a restore must bring back. Equal texts mean equal contents. */
export interface StoreStateText {
  readonly revision: number
  readonly keys: string
  /** Leases, users and roles. */
  readonly records: string
}

/** The keys that a member has now. */
export function keysOfMember({ store }: RunningMember): string {
  const keys = liveKeys(store, { from: '', to: undefined })
  return keysText(keys.flatMap((key) => readKey(store, key, store.revision) ?? []))
}

/** The leases, users and roles that a member has now. */
export function recordsOfMember({ auth, lessor }: RunningMember): string {
  const leases = lessor.ids().map((id) => `${id} ${lessor.grantedTtl(id)}`)
  const users = auth.users().map((one) => userText(one.name, one.passwordHash, one.roles))
  const roles = auth.roles().map(({ name, permissions }) => roleText(name, permissions))
  return recordsText(auth.enabled, [...leases, ...users, ...roles])
}

/** Throws if a key has a lease that the file lacks. */
export function stateOfSnapshot(backup: EtcdDatabase): StoreStateText {
  const live = new Map<string, KeyValue>()
  for (const { isDelete, kv } of backup.writes()) {
    if (isDelete) live.delete(bytesToLatin1(kv.key))
    else live.set(bytesToLatin1(kv.key), kv)
  }
  const leases = [...backup.leases()]
  for (const [key, { lease }] of live) {
    if (lease !== 0n && !leases.some(({ ID }) => ID === lease)) {
      throw new Error(`the key ${key} has the lease ${lease}, which is not restored`)
    }
  }
  const { enabled, users, roles } = backup.auth()
  const records = recordsText(enabled, [
    ...leases.map(({ ID, TTL }) => `${ID} ${TTL}`),
    ...users.map(({ name, password, roles: own }) => {
      return userText(bytesToLatin1(name), Buffer.from(password).toString('base64'), own)
    }),
    ...roles.map(({ name, keyPermission }) => roleText(bytesToLatin1(name), keyPermission)),
  ])
  return { revision: backup.revision(), keys: keysText([...live.values()]), records }
}

function keysText(kvs: readonly KeyValue[]): string {
  const lines = kvs.map(({ key, value, createRevision, modRevision, version, lease }) => {
    const numbers = [createRevision, modRevision, version, lease].join()
    return `${bytesToLatin1(key)}=${bytesToLatin1(value)} ${numbers}`
  })
  return lines.sort().join('\n')
}

function recordsText(isAuthEnabled: boolean, lines: readonly string[]): string {
  return [`auth ${isAuthEnabled}`, ...lines].sort().join('\n')
}

function userText(name: string, passwordHash: string, roles: readonly string[]): string {
  return `user ${name} ${passwordHash} ${roles.join()}`
}

function roleText(name: string, permissions: readonly Permission[]): string {
  const grants = permissions.map(({ permType, key, rangeEnd }) => {
    return `${permType} ${bytesToLatin1(key)} ${bytesToLatin1(rangeEnd)}`
  })
  return `role ${name} ${grants.sort().join()}`
}
