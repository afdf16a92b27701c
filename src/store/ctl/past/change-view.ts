// One change of one key, as lines and as JSON.
import { counted } from '../../../base/index.ts'
import type { HistoryPoint, KeyValue } from '../../../client/index.ts'
import { diffLines } from '../../../base/diff/value-diff.ts'
import type { GoJsonObject } from '../output/go-json.ts'
import { leaseText } from '../output/view.ts'
import { keyText, valueText } from './key-text.ts'

const SIGNS = { create: '+', update: '~', delete: '-' }
/** A difference is cut to this size. JSON has the whole values. */
const LINES_MAX = 40
const LINE_LENGTH_MAX = 400

/** A change. `before` is undefined for a new key, and if the old value is compacted. */
export interface KeyChange {
  readonly type: keyof typeof SIGNS
  readonly key: Uint8Array
  readonly before: KeyValue | undefined
  readonly after: KeyValue | undefined
}

/** A sign, the key and the difference of its values. */
export function changeLines(change: KeyChange): readonly string[] {
  const { type, key, before, after } = change
  const old = before ? valueText(before.value) : type === 'create' ? undefined : '(compacted)'
  const now = after && valueText(after.value)
  const isSame = before && after && Buffer.compare(before.value, after.value) === 0
  const [first = '', ...rest] = isSame ? [': the same value'] : diffLines('', old, now)
  const more = rest.length - LINES_MAX
  return [
    `  ${SIGNS[type]} ${keyText(key)}${shortened(first)}${leaseRemark(change)}`,
    ...rest.slice(0, LINES_MAX).map((line) => `    ${shortened(line)}`),
    ...(more > 0 ? [`      ... and ${counted(more, 'more line')}`] : []),
  ]
}

/** Keys and values are in base64, as in the JSON of `get`. */
export function changeJson({ key, before, after }: Omit<KeyChange, 'type'>): GoJsonObject {
  return { key, before: contentJson(before), after: contentJson(after) }
}

/** A time is absent if it is not known. */
export function pointJson({ revision, time }: HistoryPoint): GoJsonObject {
  return { revision, time: time === undefined ? undefined : new Date(time).toISOString() }
}

function contentJson(kv: KeyValue | undefined): GoJsonObject | undefined {
  return kv && { value: kv.value, lease: kv.lease === 0n ? undefined : leaseText(kv.lease) }
}

function leaseRemark({ before, after }: KeyChange): string {
  const leases = [before, after].flatMap((kv) => kv?.lease ?? [])
  if (leases.every((lease) => lease === 0n)) return ''
  const names = [...new Set(leases)].map((lease) => (lease === 0n ? 'none' : leaseText(lease)))
  return `  (lease ${names.join(' -> ')})`
}

function shortened(line: string): string {
  return line.length > LINE_LENGTH_MAX ? `${line.slice(0, LINE_LENGTH_MAX)}...` : line
}
