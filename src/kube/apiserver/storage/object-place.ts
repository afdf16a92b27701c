import type { Clock, Log } from '../../../base/index.ts'
import type { Client } from '../../../client/index.ts'
import { EventLease } from './event-lease.ts'
import { ObjectStore, type ObjectAccess } from './object-store.ts'
import { Registry } from './registry.ts'

/** A store that has objects, and how they are read and written there. */
export interface ObjectPlace {
  readonly client: Client
  /** All objects' keys begin with it. */
  readonly root: string
  readonly store: ObjectAccess
  readonly registry: Registry
}

/** What is around a place. */
export interface PlaceOptions {
  readonly clock: Clock
  readonly log: Log
  /** How long events are kept; an hour. */
  readonly eventTtlMs?: number | undefined
}

/** Follows no objects before its registry is opened. */
export function objectPlace(
  client: Client,
  root: string,
  { clock, log, eventTtlMs }: PlaceOptions,
): ObjectPlace {
  const registry = new Registry({ client, clock, log, root })
  const store = new ObjectStore(client, root, new EventLease(client, clock, eventTtlMs))
  return { client, root, store, registry }
}
