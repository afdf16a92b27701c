import { ApiError } from '../../api-error.ts'
import { KeyedLock } from '../../../../base/index.ts'
import type { JsonObject } from '../../../../proto/index.ts'
import type { ResourceQuota } from '../../../api/generated/core.ts'
import { partOf, valueAt } from '../../../api/json.ts'
import { asJson, type KubeObject } from '../../../api/objects/resource.ts'
import { resourceLimitedBy } from '../../../api/quota/usage.ts'
import { resourceName } from '../../api-error.ts'
import type { ApiStorageBackend } from '../../storage/object-storage.ts'
import type { AttachedTxnUpdates, ConditionalWriteResult } from '../../storage/etcd-object-store.ts'
import { homeOf } from '../../storage/registry-path.ts'
import { textToStore, type StoredObject } from '../../storage/stored-object.ts'
import {
  refusal,
  type AdmissionPlugin,
  type AdmissionPluginDeps,
  type AdmissionAttributes,
  type WriteAdmittedObject,
} from '../plugin.ts'
import { charged, quotaRefusal, type QuotaChargeRequest } from './charge.ts'

const QUOTAS = 'resourcequotas/'
/** After this many lost rounds a write gives up its turn, and the write path starts it again. */
const ROUNDS_MAX = 20
const UNCOUNTED = new Set(['bindings', 'events', 'events.events.k8s.io'])
/** The updates that can raise an object's usage, as `resource/subresource`. */
const GROWING = new Set([
  'pods/resize',
  'services/',
  'persistentvolumeclaims/',
  'persistentvolumeclaims/status',
])

const turnsByServer = new WeakMap<ApiStorageBackend, KeyedLock>()
/** While the store is down, each write in a queue fails slowly. Those behind it give up. */
const WAIT_MS_MAX = 30_000

/**
 * Refuses writes beyond a namespace's quotas, and charges the others. The charge and the object are
 * stored by one transaction, which also checks that no quota has changed or appeared. So a failed
 * write costs nothing, and a recount never finds a charge without its object.
 */
export const resourceQuota: AdmissionPlugin = {
  name: 'ResourceQuota',
  reads: [QUOTAS],
  handles({ operation, kind, subresource, namespace, object, oldObject = {} }) {
    if (namespace === '' || operation === 'DELETE') return false
    const resource = resourceName(kind)
    if (operation === 'CREATE') return subresource === '' && !UNCOUNTED.has(resource)
    if (resource !== 'pods' || subresource !== '') return GROWING.has(`${resource}/${subresource}`)
    // A deadline moves a pod to the scope Terminating.
    return hasDeadline(object) !== hasDeadline(oldObject)
  },

  async validate(attributes, lookup) {
    const { services } = lookup
    const prefix = prefixOf(attributes)
    const demand = demandOf(attributes, services)
    if (demand.resource === 'resourcequotas') warnOfOtherStores(attributes, services)
    let quotas = lookup.list(prefix) as unknown as readonly ResourceQuota[]
    // Only a commit finds out that the cache was stale.
    if (attributes.isDryRun || quotaRefusal(quotas, demand) !== undefined) {
      quotas = (await services.main.store.list(prefix)).map(quotaIn)
      check(attributes, quotas, demand)
    }
    const isFree = quotas.every((quota) => charged(quota, demand) === undefined)
    const revision = newest(quotas.map(({ metadata }) => Number(metadata.resourceVersion)))
    lookup.storeThrough(async (store) => {
      const result = isFree ? await store({ prefix, revision, updates: [] }) : undefined
      if (result !== undefined && isFinal(attributes, result)) return result
      const charge = (): Promise<ConditionalWriteResult> =>
        storeCharged(attributes, services, store)
      return inTurn(services, attributes.namespace, charge)
    })
  },
}

/** No transaction spans two stores, so a recount can come between a charge and its object. */
function warnOfOtherStores(
  { object, notes }: AdmissionAttributes,
  { otherHomes }: AdmissionPluginDeps,
): void {
  for (const name of Object.keys(partOf(partOf(object, 'spec'), 'hard'))) {
    const [plural = '', ...group] = resourceLimitedBy(name)?.split('.') ?? []
    if (!otherHomes.has(homeOf(`${group.join('.')}/${plural}`))) continue
    const why = `--etcd-servers-overrides keeps ${plural} in another store`
    notes.warn(`spec.hard[${name}]: creates in quick succession can exceed it, because ${why}`)
  }
}

/** Reads the quotas and commits against them, again if another server's charge came between. */
async function storeCharged(
  attributes: AdmissionAttributes,
  services: AdmissionPluginDeps,
  store: WriteAdmittedObject,
): Promise<ConditionalWriteResult> {
  const prefix = prefixOf(attributes)
  let quotas = await services.main.store.list(prefix)
  for (let round = 1; ; round++) {
    const result = await store(chargesOf(attributes, quotas, demandOf(attributes, services)))
    if (isFinal(attributes, result) || round === ROUNDS_MAX) return result
    const tried = versionsOf(quotas)
    quotas = await services.main.store.list(prefix)
    // Another guard has failed, such as that of the namespace.
    if (versionsOf(quotas) === tried) return result
  }
}

function chargesOf(
  attributes: AdmissionAttributes,
  quotas: readonly StoredObject[],
  demand: QuotaChargeRequest,
): AttachedTxnUpdates {
  const prefix = prefixOf(attributes)
  const read = quotas.map((seen) => ({ seen, quota: quotaIn(seen) }))
  check(
    attributes,
    read.map(({ quota }) => quota),
    demand,
  )
  const updates = read.flatMap(({ seen, quota }) => {
    // Creating a quota that exists must fail as such, and a transaction cannot put a key twice.
    const isItself = demand.resource === 'resourcequotas' && seen.path === prefix + attributes.name
    const next = isItself ? undefined : charged(quota, demand)
    return next === undefined ? [] : [{ seen, text: textToStore(asJson(next)) }]
  })
  return { prefix, revision: newest(quotas.map(({ revision }) => revision)), updates }
}

function check(
  attributes: AdmissionAttributes,
  quotas: readonly ResourceQuota[],
  demand: QuotaChargeRequest,
): void {
  const why = quotaRefusal(quotas, demand)
  if (why !== undefined) throw refusal(attributes, why)
}

/** Whether the write is stored, or has lost to a write of the same object. */
function isFinal(
  { oldObject = {} }: AdmissionAttributes,
  { type, stored }: ConditionalWriteResult,
): boolean {
  const seen = Number(valueAt(oldObject, 'metadata.resourceVersion') ?? 0)
  return type === 'done' || (stored?.revision ?? 0) !== seen
}

function demandOf(
  attributes: AdmissionAttributes,
  { clock }: AdmissionPluginDeps,
): QuotaChargeRequest {
  return {
    resource: resourceName(attributes.kind),
    object: attributes.object as unknown as KubeObject,
    oldObject: attributes.oldObject as unknown as KubeObject | undefined,
    isStatus: attributes.subresource === 'status',
    now: clock.wallTime(),
  }
}

/**
 * Runs the charges of one namespace one at a time, so that only other servers compete for its
 * quotas. Flow control bounds how many can wait.
 */
function inTurn<Result>(
  { main, clock }: AdmissionPluginDeps,
  namespace: string,
  charge: () => Promise<Result>,
): Promise<Result> {
  const turns = turnsByServer.getOrInsertComputed(main, () => new KeyedLock())
  const deadline = clock.now() + WAIT_MS_MAX
  return turns.hold([namespace], () => {
    if (clock.now() <= deadline) return charge()
    const message = 'Internal error occurred: resource quota evaluation timed out'
    throw new ApiError('InternalError', message)
  })
}

function prefixOf({ namespace }: AdmissionAttributes): string {
  return `${QUOTAS}${namespace}/`
}

function quotaIn(stored: StoredObject): ResourceQuota {
  return stored.read() as unknown as ResourceQuota
}

function hasDeadline(pod: JsonObject): boolean {
  return valueAt(pod, 'spec.activeDeadlineSeconds') !== undefined
}

function newest(revisions: readonly number[]): number {
  return Math.max(0, ...revisions)
}

function versionsOf(quotas: readonly StoredObject[]): string {
  return quotas.map(({ path, revision }) => `${path}@${revision}`).join()
}
