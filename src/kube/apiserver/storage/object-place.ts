import type { Clock, Log } from '../../../base/index.ts'
import type { Client } from '../../../client/index.ts'
import { EventLease } from './event-lease.ts'
import { ObjectStore, type ObjectAccess } from './object-store.ts'
import { Registry } from './registry.ts'

/** One etcd cluster that holds objects: its client, its writer and its watch cache. */
export interface ObjectPlace {
  readonly client: Client
  /** The key prefix of all objects. */
  readonly root: string
  readonly store: ObjectAccess
  readonly registry: Registry
}

export interface PlaceOptions {
  readonly clock: Clock
  readonly log: Log
  /** How long Events are kept; one hour by default. */
  readonly eventTtlMs?: number | undefined
}

/** Creates the storage. Its watch cache stays empty until it is opened. */
export function objectPlace(
  client: Client,
  root: string,
  { clock, log, eventTtlMs }: PlaceOptions,
): ObjectPlace {
  const registry = new Registry({ client, clock, log, root })
  const store = new ObjectStore(client, root, new EventLease(client, clock, eventTtlMs))
  return { client, root, store, registry }
}
