// The objects in the keys of a store, and the keys after a conversion. Pure.
import { randomUUID } from 'node:crypto'
import type { StoreKeyValuesAtRevision } from '../../../store/snapshot/index.ts'
import { bytesToText, errorText, textToBytes } from '../../../base/index.ts'
import { KeyValue } from '../../../client/index.ts'
import { canonicalObject } from '../../../kube/api/canonical.ts'
import { ConfigMap } from '../../../kube/api/generated/core.ts'
import { textIn } from '../../../kube/api/json.ts'
import { kindSchema } from '../../../kube/api/kind-schema.ts'
import { asJson, keyOf, type KubeObject } from '../../../kube/api/objects/resource.ts'
import { timeText } from '../../../kube/api/times.ts'
import {
  EncryptionAtRest,
  type EncryptionRule,
} from '../../../kube/apiserver/storage/encryption/encryption.ts'
import { textToStore } from '../../../kube/apiserver/storage/stored-object.ts'
import { storedObject, valueToStore } from '../../../kube/apiserver/storage/stored-value.ts'
import type { JsonObject } from '../../../proto/index.ts'
import { RANGES } from '../../layout/published.ts'
import type { ClusterCidrRanges } from '../../layout/ranges.ts'
import type { TakeoverObjectConversion } from './convert.ts'

const ROOT = '/registry/'
/** The bookkeeping of kube-apiserver and of k3s. `/bootstrap/` has k3s's encrypted keys. */
const OBSOLETE =
  /^(\/registry\/(masterleases|peerserverleases|ranges)\/|\/bootstrap\/|k3s\/|compact_rev_key$)/
/** The control plane makes these again, so one in a form that Keelson cannot read is no loss. */
const REMADE = new Set([
  'csistoragecapacities',
  'endpointslices',
  'events',
  'flowschemas',
  'ipaddresses',
  'leases',
  'prioritylevelconfigurations',
  'servicecidrs',
])

type TakeoverStoreKeyValue = StoreKeyValuesAtRevision['keys'][number]

/** A store with its objects decoded. */
export interface DecodedTakeoverObjects {
  readonly revision: number
  readonly objects: readonly KubeObject[]
  /** The objects that Keelson cannot read, by their key below `/registry/`. */
  readonly unreadable: readonly { readonly path: string; readonly cause: string }[]
  /** The key of each object. */
  readonly places: ReadonlyMap<KubeObject, TakeoverStoreKeyValue>
  /** The keys of other programs. */
  readonly others: readonly TakeoverStoreKeyValue[]
  readonly encryption: EncryptionAtRest
}

/** Decodes each object as Keelson's API server would. */
export function decodeCluster(
  { revision, keys }: StoreKeyValuesAtRevision,
  rules: readonly EncryptionRule[] | undefined,
): DecodedTakeoverObjects {
  const encryption = new EncryptionAtRest(ROOT, rules)
  const places = new Map<KubeObject, TakeoverStoreKeyValue>()
  const unreadable: { path: string; cause: string }[] = []
  const others: TakeoverStoreKeyValue[] = []
  for (const kv of keys) {
    const key = bytesToText(kv.key)
    const path = key.slice(ROOT.length)
    if (OBSOLETE.test(key)) continue
    if (!key.startsWith(ROOT)) {
      others.push(kv)
      continue
    }
    try {
      const object = storedObject(path, new KeyValue(kv), encryption).read()
      places.set(object as unknown as KubeObject, kv)
    } catch (error) {
      if (!REMADE.has(path.split('/')[0] ?? '')) unreadable.push({ path, cause: errorText(error) })
    }
  }
  return { revision, objects: [...places.keys()], unreadable, places, others, encryption }
}

/**
 * The keys of a Keelson cluster with these ranges. An object that the conversion has not changed
 * keeps its bytes and its resourceVersion. `now` is in Unix milliseconds.
 */
export function encodeCluster(
  { revision: last, places, others, encryption }: DecodedTakeoverObjects,
  { removed, changed }: TakeoverObjectConversion,
  ranges: ClusterCidrRanges,
  now: number,
): StoreKeyValuesAtRevision {
  const revision = last + 1
  const rewritten = (kv: TakeoverStoreKeyValue, object: JsonObject): TakeoverStoreKeyValue => {
    const schema = kindSchema(textIn(object, 'apiVersion'), textIn(object, 'kind'))
    const text = textToStore(schema ? canonicalObject(schema, object) : object)
    const value = encryption.seal(bytesToText(kv.key).slice(ROOT.length), valueToStore(text))
    return { ...kv, value, modRevision: revision, version: kv.version + 1 }
  }
  const rangesKey = `${ROOT}${ConfigMap.plural}/${keyOf(RANGES)}`
  const kept = [...places].flatMap(([object, kv]) => {
    if (removed.has(object) || bytesToText(kv.key) === rangesKey) return []
    const next = changed.get(object)
    return next === undefined ? kv : rewritten(kv, asJson(next))
  })
  const blank = { createRevision: revision, modRevision: revision, version: 0, lease: 0n }
  const published = rewritten(
    { ...blank, key: textToBytes(rangesKey), value: new Uint8Array() },
    {
      apiVersion: ConfigMap.apiVersion,
      kind: ConfigMap.kind,
      metadata: { ...RANGES, uid: randomUUID(), creationTimestamp: timeText(now) },
      data: { ...ranges },
    },
  )
  return { revision, keys: [...others, ...kept, published] }
}
