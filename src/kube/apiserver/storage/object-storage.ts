import type { Clock, Log } from '../../../base/index.ts'
import type { Client } from '../../../client/index.ts'
import { EncryptionAtRest, type EncryptionRule } from './encryption/encryption.ts'
import { EventTtlLeases } from './event-ttl-leases.ts'
import { EtcdObjectStore, type ObjectReadWriter } from './etcd-object-store.ts'
import { WatchCache } from './watch-cache.ts'

/** One etcd cluster that holds objects: its client, its writer and its watch cache. */
export interface ApiStorageBackend {
  readonly client: Client
  /** The key prefix of all objects. */
  readonly root: string
  readonly encryption: EncryptionAtRest
  readonly store: ObjectReadWriter
  readonly registry: WatchCache
}

export interface ApiStorageBackendOptions {
  readonly clock: Clock
  readonly log: Log
  /** How long Events are kept; one hour by default. */
  readonly eventTtlMs?: number | undefined
  /** Which resources are encrypted at rest; none by default. */
  readonly encryptionRules?: readonly EncryptionRule[] | undefined
  /**
   * Keeps the parsed value of every cached object. That takes four times the memory, so it pays
   * only if clients in this process would hold the same values.
   */
  readonly keepsValues?: boolean | undefined
}

/** Creates the storage. Its watch cache stays empty until it is opened. */
export function objectStorage(
  client: Client,
  root: string,
  { clock, log, eventTtlMs, encryptionRules, keepsValues }: ApiStorageBackendOptions,
): ApiStorageBackend {
  const encryption = new EncryptionAtRest(root, encryptionRules)
  const registry = new WatchCache({ client, clock, log, root, encryption, keepsValues })
  const store = new EtcdObjectStore(
    client,
    root,
    new EventTtlLeases(client, clock, eventTtlMs),
    encryption,
  )
  return { client, root, encryption, store, registry }
}
