import type { JsonObject } from '../../../proto/index.ts'
import { textIn } from '../../api/json.ts'
import { finalizersOf } from '../../api/metadata.ts'
import { newSchemas } from './schema/new-schemas.ts'
import { partsOf } from './schema/parts.ts'
import { textFormats } from './text-formats.ts'

const STANDARD_FINALIZERS = ['foregroundDeletion', 'orphan']

/** Format names are compared without their hyphens. */
const plain = (format: string): string => format.replaceAll('-', '')
const TEXT_FORMATS = [...Object.keys(textFormats).map(plain), 'password']
const FORMATS = new Map([
  ['', TEXT_FORMATS],
  ['string', TEXT_FORMATS],
  ['integer', ['int32', 'int64']],
  ['number', ['float', 'double']],
])

/** Warns of each format in the new schemas of a CRD that validation will ignore. */
export function formatWarnings(definition: JsonObject, live?: JsonObject): readonly string[] {
  return newSchemas(definition, live)
    .flatMap(([at, root]) => [...partsOf([at, root, ''])])
    .flatMap(([, schema]) => {
      const format = textIn(schema, 'format')
      const isKnown = FORMATS.get(textIn(schema, 'type'))?.includes(plain(format)) === true
      return format === '' || isKnown ? [] : [`unrecognized format ${JSON.stringify(format)}`]
    })
}

/** Warns of each new finalizer of a custom resource that a built-in kind would refuse. */
export function finalizerWarnings(object: JsonObject, live: JsonObject = {}): readonly string[] {
  const accepted = [...STANDARD_FINALIZERS, ...finalizersOf(live)]
  return finalizersOf(object)
    .filter((name) => !name.includes('/') && !accepted.includes(name))
    .map((name) => {
      const path = name.includes('.') ? ' including a path (/)' : ''
      const better = `a domain-qualified finalizer name${path}`
      const why = 'to avoid accidental conflicts with other finalizer writers'
      return `metadata.finalizers: "${name}": prefer ${better} ${why}`
    })
}
