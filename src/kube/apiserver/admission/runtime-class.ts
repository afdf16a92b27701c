import type { JsonObject } from '../../../proto/index.ts'
import {
  entryOf,
  isSameJson,
  objectsOf,
  partOf,
  textIn,
  textOf,
  withFields,
} from '../../api/json.ts'
import { nanoOf } from '../../api/quantity.ts'
import { isWriteOf, refusal, type AdmissionPlugin, type Attributes, type Lookup } from './plugin.ts'

const CLASSES = 'runtimeclasses/'

/** Gives a new pod the overhead, the node selector and the tolerations of its RuntimeClass. */
export const runtimeClass: AdmissionPlugin = {
  name: 'RuntimeClass',
  reads: [CLASSES],
  handles: (attributes) => isWriteOf(attributes, '/pods', 'CREATE'),

  async mutate(attributes, lookup) {
    const { object: pod } = attributes
    const found = await classOf(attributes, lookup)
    if (found === undefined) return pod
    const spec = partOf(pod, 'spec')
    const scheduling = partOf(found, 'scheduling')
    const own = objectsOf(spec['tolerations'])
    const added = objectsOf(scheduling['tolerations']).filter((one) => {
      return !own.some((other) => isSameJson(one, other))
    })
    const changes = {
      overhead: spec['overhead'] ?? partOf(found, 'overhead')['podFixed'],
      nodeSelector: mergedSelector(attributes, partOf(scheduling, 'nodeSelector')),
      tolerations: [...own, ...added],
    }
    return { ...pod, spec: withFields(spec, changes) }
  },

  async validate(attributes, lookup) {
    const overhead = partOf(partOf(attributes.object, 'spec'), 'overhead')
    const fixed = partOf(partOf((await classOf(attributes, lookup)) ?? {}, 'overhead'), 'podFixed')
    const isSame = Object.keys({ ...overhead, ...fixed }).every((name) => {
      return nanoOf(overhead[name] ?? '0') === nanoOf(fixed[name] ?? '0')
    })
    if (isSame) return
    const why =
      Object.keys(fixed).length > 0
        ? "Pod's Overhead doesn't match RuntimeClass's defined Overhead"
        : 'Pod Overhead set without corresponding RuntimeClass defined Overhead'
    throw refusal(attributes, `pod rejected: ${why}`)
  },
}

async function classOf(attributes: Attributes, lookup: Lookup): Promise<JsonObject | undefined> {
  const name = textIn(partOf(attributes.object, 'spec'), 'runtimeClassName')
  if (name === '') return undefined
  const found = await lookup.get(CLASSES + name)
  if (found !== undefined) return found
  throw refusal(attributes, `pod rejected: RuntimeClass "${name}" not found`)
}

function mergedSelector(attributes: Attributes, ofClass: JsonObject): JsonObject {
  const own = partOf(partOf(attributes.object, 'spec'), 'nodeSelector')
  for (const [key, value] of Object.entries(ofClass)) {
    const other = entryOf(own, key) ?? value
    if (other === value) continue
    const theirs = `runtimeClass.scheduling.nodeSelector[${key}] = ${textOf(value)}`
    throw refusal(
      attributes,
      `conflict: ${theirs}; pod.spec.nodeSelector[${key}] = ${textOf(other)}`,
    )
  }
  return { ...ofClass, ...own }
}
