// What a command needs to take a backup through a member's client port.
import type { BackupOwner, StoreMoment } from '../../store/backup/archive/index.ts'
import type { Client, MemberStatus } from '../../client/index.ts'
import { realClock } from '../../os/index.ts'
import { method } from '../../proto/index.ts'
import type { HistoryHash } from '../../store/state/mvcc/index.ts'
import { storeAccess, withStore } from '../find-cluster/clients.ts'
import type { LocalKeelsonInstallation } from '../find-cluster/own-cluster.ts'
import { askOwner } from '../../store/backup/history/ask-owner.ts'

/** The origin of a backup that begins now, on the member with this status. */
export async function originNow(store: Client, { revision }: MemberStatus): Promise<StoreMoment> {
  const time = Math.floor(realClock.wallTime() / 1000) * 1000
  return { ...(await askOwner(store)), time, revision }
}

/** The snapshot file of the member that the client reaches. */
export async function* bytesOf(store: Client, signal?: AbortSignal): AsyncGenerator<Uint8Array> {
  for await (const { blob } of store.snapshot({ signal })) yield blob
}

/** A running store, with which `keelson backup verify` compares its backups. */
export interface RunningStore {
  readonly owner: BackupOwner
  hashAt(revision: number): Promise<HistoryHash | undefined>
}

/** Runs requests with a client that it closes afterwards. */
export type StoreConnector = <Result>(use: (store: Client) => Promise<Result>) => Promise<Result>

/** Reaches the members on this host. */
export function connectorOf(cluster: LocalKeelsonInstallation): StoreConnector {
  return async (use) => withStore(await storeAccess(cluster), use)
}

/** Undefined if the store does not answer. */
export async function findRunningStore(connect: StoreConnector): Promise<RunningStore | undefined> {
  const owner = await connect(askOwner).catch(() => undefined)
  const hashAt = async (revision: number): Promise<HistoryHash> => {
    const { hash, compactRevision } = await connect((store) => {
      return store.call(method('etcdserverpb.Maintenance', 'HashKV'), { revision })
    })
    return { revision, compactRevision, hash }
  }
  return owner && { owner, hashAt: (revision) => hashAt(revision).catch(() => undefined) }
}
