// The plan of a rewind, as pure functions of the keys then and now.
import { bytesToLatin1, compareBytes, equalBytes } from '../../base/index.ts'
import type { KeyValue } from '../key-value.ts'

/** Kubernetes' objects, and the heartbeats of its nodes. */
const OBJECT_PREFIXES = ['/registry/', '/keelson/heartbeats/']
/** Under another `--etcd-prefix`, an object is known by how its value begins. */
const OBJECT_MARKS = ['k8s\0', 'k8s:enc:']

/**
 * What a rewind does with a key that differs. `leaseEnded` is left as it is: without its lease,
 * the key would never expire, and would claim a lock or a session for a client that is gone.
 */
export interface RewindStep {
  readonly type: 'create' | 'update' | 'delete' | 'leaseEnded'
  readonly key: Uint8Array
  /** The key at the point in the past, if it existed. */
  readonly past: KeyValue | undefined
  /** The key when the plan was made, if it existed. */
  readonly current: KeyValue | undefined
}

/** The number of steps of each type. */
export type RewindCounts = Readonly<Record<RewindStep['type'], number>>

/** The steps that turn `current` into `past`. Both are in key order, and so is the result. */
export function stepsBetween(
  past: readonly KeyValue[],
  current: readonly KeyValue[],
): readonly RewindStep[] {
  const steps: RewindStep[] = []
  let next = 0
  const deleteBefore = (end: Uint8Array | undefined): KeyValue | undefined => {
    for (let kv = current[next]; kv !== undefined; kv = current[++next]) {
      if (end !== undefined && compareBytes(kv.key, end) >= 0) return kv
      steps.push({ type: 'delete', key: kv.key, past: undefined, current: kv })
    }
    return undefined
  }
  for (const old of past) {
    const kv = deleteBefore(old.key)
    if (kv === undefined || !equalBytes(kv.key, old.key)) {
      steps.push({ type: 'create', key: old.key, past: old, current: undefined })
      continue
    }
    next += 1
    if (!isSameContent(old, kv))
      steps.push({ type: 'update', key: old.key, past: old, current: kv })
  }
  deleteBefore(undefined)
  return steps
}

/** Revisions and versions do not count, because no write can bring them back. */
export function isSameContent(
  a: Pick<KeyValue, 'value' | 'lease'> | undefined,
  b: Pick<KeyValue, 'value' | 'lease'> | undefined,
): boolean {
  if (a === undefined || b === undefined) return a === b
  return a.lease === b.lease && Buffer.compare(a.value, b.value) === 0
}

/** Turns the steps that need one of these leases into `leaseEnded`. */
export function withoutLeases(
  steps: readonly RewindStep[],
  ended: ReadonlySet<bigint>,
): readonly RewindStep[] {
  return steps.map((step) => {
    return ended.has(step.past?.lease ?? 0n) ? { ...step, type: 'leaseEnded' } : step
  })
}

/** Whether a key, or a prefix of keys, lies where Kubernetes keeps its state. */
export function isObjectKey(key: Uint8Array): boolean {
  return beginsWithAny(key, OBJECT_PREFIXES)
}

/** Whether a prefix is so short that it includes all of Kubernetes' objects or heartbeats. */
export function includesObjectKeys(prefix: Uint8Array): boolean {
  return OBJECT_PREFIXES.some((start) => start.startsWith(bytesToLatin1(prefix)))
}

/** Whether a step would change the state of Kubernetes. */
export function changesObject({ key, past, current }: RewindStep): boolean {
  const isMarked = (kv?: KeyValue): boolean =>
    kv !== undefined && beginsWithAny(kv.value, OBJECT_MARKS)
  return isObjectKey(key) || isMarked(past) || isMarked(current)
}

function beginsWithAny(bytes: Uint8Array, starts: readonly string[]): boolean {
  return starts.some((start) => {
    const isPossible = bytes.length >= start.length && bytes[0] === start.charCodeAt(0)
    return isPossible && bytesToLatin1(bytes, 0, start.length) === start
  })
}
