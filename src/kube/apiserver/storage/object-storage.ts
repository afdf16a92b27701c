import type { Clock, Log } from '../../../base/index.ts'
import type { Client } from '../../../client/index.ts'
import { EventLease } from './event-lease.ts'
import { ObjectStore, type ObjectAccess } from './object-store.ts'
import { WatchCache } from './watch-cache.ts'

/** One etcd cluster that holds objects: its client, its writer and its watch cache. */
export interface ObjectStorage {
  readonly client: Client
  /** The key prefix of all objects. */
  readonly root: string
  readonly store: ObjectAccess
  readonly registry: WatchCache
}

export interface StorageOptions {
  readonly clock: Clock
  readonly log: Log
  /** How long Events are kept; one hour by default. */
  readonly eventTtlMs?: number | undefined
}

/** Creates the storage. Its watch cache stays empty until it is opened. */
export function objectStorage(
  client: Client,
  root: string,
  { clock, log, eventTtlMs }: StorageOptions,
): ObjectStorage {
  const registry = new WatchCache({ client, clock, log, root })
  const store = new ObjectStore(client, root, new EventLease(client, clock, eventTtlMs))
  return { client, root, store, registry }
}
