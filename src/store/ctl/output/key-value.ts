import type { KeyValue } from '../../../proto/index.ts'
import { quote } from './go-text.ts'
import type { CtlOutputLine } from './line.ts'
import { leaseText } from './view.ts'

/** A key and its value on separate lines, or only the value. The bytes are not escaped. */
export function keyValueLines(kv: KeyValue, hex: boolean, valueOnly = false): CtlOutputLine[] {
  const shown = valueOnly ? [kv.value] : [kv.key, kv.value]
  return hex ? shown.map(hexText) : shown
}

/** A key-value pair in the `fields` format. */
export function keyValueFields(kv: KeyValue, hex: boolean, prefix = ''): string[] {
  return [
    `"${prefix}Key" : ${quote(kv.key)}`,
    `"${prefix}CreateRevision" : ${kv.createRevision}`,
    `"${prefix}ModRevision" : ${kv.modRevision}`,
    `"${prefix}Version" : ${kv.version}`,
    `"${prefix}Value" : ${quote(kv.value)}`,
    `"${prefix}Lease" : ${hex ? leaseText(kv.lease) : kv.lease}`,
  ]
}

function hexText(bytes: Uint8Array): string {
  return Array.from(bytes, (byte) => `\\x${byte.toString(16).padStart(2, '0')}`).join('')
}
