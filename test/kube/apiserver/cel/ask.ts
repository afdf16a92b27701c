import { isDeepStrictEqual } from 'node:util'
import { objectsOf, partOf, textIn } from '../../../../src/kube/api/json.ts'
import type { JsonObject, JsonValue } from '../../../../src/proto/index.ts'
import type { Answer, Caller } from '../../differential/caller.ts'
import { object } from './fields.ts'
import type { Probe } from './probes.ts'

/** Where the answers of kube-apiserver are kept. */
export const RECORDING = 'test/kube/apiserver/cel/probes.jsonl'
/** The collection of definitions. */
export const DEFINITIONS = '/apis/apiextensions.k8s.io/v1/customresourcedefinitions'
/** The collection of the kind that `definitionOf` defines. */
export const PROBES = '/apis/example.com/v1/probes'

/** What a server says of a probe. An accepted definition and value leave only the name. */
export interface Outcome {
  readonly name: string
  /** The estimated cost of the rule. */
  readonly cost?: number
  /** The causes with which the definition is refused, and then the value. */
  readonly definition?: readonly string[]
  readonly value?: readonly string[]
  /** The value as it is stored, if that differs. */
  readonly stored?: JsonValue
}

/** The definition of a kind with these fields. */
export function definitionOf(properties: JsonObject, more: JsonObject = {}): JsonObject {
  const schema = { openAPIV3Schema: object(properties) }
  const versions = [{ name: 'v1', served: true, storage: true, schema, ...more }]
  const names = { plural: 'probes', kind: 'Probe' }
  return {
    apiVersion: 'apiextensions.k8s.io/v1',
    kind: 'CustomResourceDefinition',
    metadata: { name: 'probes.example.com' },
    spec: { group: 'example.com', scope: 'Cluster', names, versions },
  }
}

/** The causes with which a server refuses a definition that has one field of this schema. */
export async function definitionCauses(
  caller: Caller,
  schema: JsonObject,
): Promise<readonly string[]> {
  return causesOf(
    await caller.call('POST', `${DEFINITIONS}?dryRun=All`, definitionOf({ p0: schema })),
  )
}

/** Tries each probe's definition, then writes the values to one kind with all that pass. */
export async function ask(
  caller: Caller,
  probes: readonly Probe[],
  served: () => Promise<void>,
): Promise<readonly Outcome[]> {
  const outcomes: Outcome[] = []
  for (const { name, schema } of probes) {
    const definition = await definitionCauses(caller, schema)
    outcomes.push(definition.length === 0 ? { name } : { name, definition })
  }
  const accepted = [...probes.entries()].filter(
    ([at, { value }]) => value !== undefined && outcomes[at]?.definition === undefined,
  )
  const properties = Object.fromEntries(accepted.map(([at, { schema }]) => [`p${at}`, schema]))
  await caller.must('POST', DEFINITIONS, definitionOf(properties))
  await served()
  for (const [at, probe] of accepted) outcomes[at] = await write(caller, probe, `p${at}`)
  return outcomes
}

async function write(caller: Caller, { name, value, old }: Probe, field: string): Promise<Outcome> {
  const empty = { apiVersion: 'example.com/v1', kind: 'Probe', metadata: { name: field } }
  const live =
    old === undefined ? empty : await caller.must('POST', PROBES, { ...empty, [field]: old })
  const [method, path] = old === undefined ? ['POST', PROBES] : ['PUT', `${PROBES}/${field}`]
  const answer = await caller.call(method, `${path}?dryRun=All`, { ...live, [field]: value })
  if (answer.code >= 300) return { name, value: causesOf(answer) }
  const stored = answer.body[field] ?? null
  return isDeepStrictEqual(stored, value) ? { name } : { name, stored }
}

/** Leaves out what depends on the probe's place or on the time. */
function causesOf({ code, body, text }: Answer): readonly string[] {
  if (code < 300) return []
  if (code !== 422) throw new Error(`the server answered ${code}: ${text}`)
  const causes = objectsOf(partOf(body, 'details')['causes']).map((cause) =>
    `${textIn(cause, 'field')}: ${textIn(cause, 'message')}`
      .replaceAll(
        /spec\.(?:validation|versions\[0\]\.schema)\.openAPIV3Schema(?:\.properties\[p0\])?/g,
        '',
      )
      .replaceAll(/\bp\d+\b/g, 'p')
      .replaceAll(/selfType\d*(?:\.p\b)?/g, 'selfType')
      // The rule as a Go struct, and the source line under an error.
      .replace(
        /Invalid value: (?:\w+\.\w+)?\{.*?\}: (?=compilation|cel exp|messageExp|program)/s,
        'Invalid value: ',
      )
      .replaceAll(/\n \| .*/g, ''),
  )
  return causes.toSorted()
}
