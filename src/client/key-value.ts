import type { InspectOptions } from 'node:util'
import type { KeyValue as WireKeyValue } from '../proto/index.ts'
import { toText } from './keys.ts'
import { INSPECT, jsonFields, readableFields, type Inspect } from './text-form.ts'
import { decodeValue, values } from './values/formats.ts'
import type { Validator } from './values/validator.ts'

/** One version of a key, as bytes and as text. */
export class KeyValue {
  readonly key: Uint8Array
  readonly value: Uint8Array
  /** The revision at which the key was created. */
  readonly createRevision: number
  /** The revision of the last write to the key. */
  readonly modRevision: number
  /** The number of writes since the key was created, starting at 1. 0 for a deleted key. */
  readonly version: number
  /** 0n without a lease. */
  readonly lease: bigint

  constructor(wire: WireKeyValue) {
    this.key = wire.key
    this.value = wire.value
    this.createRevision = wire.createRevision
    this.modRevision = wire.modRevision
    this.version = wire.version
    this.lease = wire.lease
  }

  get keyText(): string {
    return toText(this.key)
  }

  get valueText(): string {
    return toText(this.value)
  }

  /** The value as JSON, checked by the validator if there is one. Throws ValueError. */
  json<Value = unknown>(validator?: Validator<Value>): Value {
    return decodeValue(values.json(validator), this)
  }

  /** The value as a decimal number. Throws ValueError. */
  number(): number {
    return decodeValue(values.number, this)
  }

  toJSON(): object {
    return jsonFields(this)
  }

  [INSPECT](_depth: number, options: InspectOptions, inspect: Inspect): string {
    return `KeyValue ${inspect(readableFields(this), options)}`
  }
}

/** Wraps the previous key-value of a write, if the reply has one. */
export function previousOf(wire: WireKeyValue | undefined): KeyValue | undefined {
  return wire === undefined ? undefined : new KeyValue(wire)
}
