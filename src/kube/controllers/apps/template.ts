import { createHash } from 'node:crypto'
import type { PodTemplateSpec } from '../../api/generated/core.ts'
import { compareText } from '../../api/objects/resource.ts'
import { exactText } from '../../api/numbers/exact-json.ts'
import { isWide } from '../../api/numbers/wide-integer.ts'

/** The label by which a Deployment tells its ReplicaSets and their pods apart. */
export const TEMPLATE_HASH = 'pod-template-hash'

/** Upstream's alphabet for hashes, in which no word can be spelt. */
const HASH_LETTERS = '456789bcdf'
const HASH_LENGTH = 10
/** Empty and absent mean the same for these. Elsewhere `{}` has a meaning, as in `emptyDir: {}`. */
const PLAIN_OBJECTS = new Set(['metadata', 'labels', 'annotations', 'resources'])

const fingerprints = new WeakMap<PodTemplateSpec, string>()

/** Whether two templates make the same pods, apart from the label {@link TEMPLATE_HASH}. */
export function isSameTemplate(a: PodTemplateSpec, b: PodTemplateSpec): boolean {
  return fingerprintOf(a) === fingerprintOf(b)
}

/** A short hash for names and labels. It is not upstream's, so it never decides equality. */
export function templateHash(template: PodTemplateSpec, collisionCount = 0): string {
  const digest = createHash('sha256')
    .update(`${fingerprintOf(template)} ${collisionCount}`)
    .digest()
  const letterOf = (byte: number): string => HASH_LETTERS.charAt(byte % HASH_LETTERS.length)
  return Array.from(digest.subarray(0, HASH_LENGTH), letterOf).join('')
}

/** A value whose objects have their fields sorted, as Go writes maps. */
export function withSortedFields(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(withSortedFields)
  if (typeof value !== 'object' || value === null || isWide(value)) return value
  const fields = Object.entries(value).filter(([, one]) => one !== undefined)
  return Object.fromEntries(
    fields
      .toSorted(([a], [b]) => compareText(a, b))
      .map(([name, one]) => [name, withSortedFields(one)]),
  )
}

function fingerprintOf(template: PodTemplateSpec): string {
  const known = fingerprints.get(template)
  if (known !== undefined) return known
  const labels = { ...template.metadata.labels, [TEMPLATE_HASH]: undefined }
  const bare = { metadata: { ...template.metadata, labels }, spec: template.spec }
  const text = exactText(withSortedFields(withoutBlanks(bare)))
  const fingerprint = createHash('sha256').update(text).digest('base64')
  fingerprints.set(template, fingerprint)
  return fingerprint
}

/** Drops what one encoder writes and another omits, such as `creationTimestamp: null`. */
function withoutBlanks(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(withoutBlanks)
  if (typeof value !== 'object' || value === null || isWide(value)) return value
  const fields = Object.entries(value).map(([name, one]) => [name, withoutBlanks(one)] as const)
  return Object.fromEntries(fields.filter(([name, one]) => !isBlank(name, one)))
}

function isBlank(name: string, value: unknown): boolean {
  if (value === undefined || value === null) return true
  if (typeof value !== 'object') return false
  return (Array.isArray(value) || PLAIN_OBJECTS.has(name)) && Object.keys(value).length === 0
}
