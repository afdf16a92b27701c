// Reads the fields and keys of objects.
import { ConfigMap, type Volume } from '../../api/generated/core.ts'
import type { KubeObject } from '../../api/objects/resource.ts'
import type { DiagnosisClusterView } from './evidence.ts'
import type { ContainerUnderDiagnosis } from './objects/origin.ts'

/**
 * A text in an object. `path` is a JSON pointer, and `parent` is the record that holds the
 * text.
 */
export interface ObjectStringField {
  readonly path: string
  readonly value: string
  readonly parent: Readonly<Record<string, unknown>>
}

/** All texts and numbers in a value. */
export function fieldsOf(part: unknown, at = ''): readonly ObjectStringField[] {
  if (typeof part !== 'object' || part === null) return []
  const parent = part as ObjectStringField['parent']
  return Object.entries(parent).flatMap(([key, value]) => {
    const path = `${at}/${key.replaceAll('~', '~0').replaceAll('/', '~1')}`
    if (typeof value === 'string') return { path, value, parent }
    if (typeof value === 'object' || value === undefined) return fieldsOf(value, path)
    return { path, value: JSON.stringify(value), parent }
  })
}

/** The ConfigMaps from which a container takes variables or files. */
export function configMapsOf(
  { pod, container }: ContainerUnderDiagnosis,
  evidence: DiagnosisClusterView,
): readonly ConfigMap[] {
  const { env = [], envFrom = [], volumeMounts = [] } = container
  const names = new Set([
    ...env.map(({ valueFrom }) => valueFrom?.configMapKeyRef?.name),
    ...envFrom.map(({ configMapRef }) => configMapRef?.name),
    ...volumeMounts.map(({ name }) => volumeOf(pod, name)?.configMap?.name),
  ])
  const { namespace } = pod.metadata
  return [...names].flatMap(
    (name = '') => evidence.ifAllowed(() => evidence.get(ConfigMap, { namespace, name })) ?? [],
  )
}

export function volumeOf(
  { spec }: ContainerUnderDiagnosis['pod'],
  name: string,
): Volume | undefined {
  return spec.volumes?.find((one) => one.name === name)
}

/** The keys of a ConfigMap or a Secret. A Secret's managedFields list its keys, without values. */
export function keysOf(object: KubeObject | undefined): readonly string[] {
  if (object?.kind === ConfigMap.kind) {
    const { data, binaryData } = object as ConfigMap
    return Object.keys({ ...data, ...binaryData })
  }
  const names = (object?.metadata.managedFields ?? []).flatMap(({ fieldsV1 = {} }) => {
    const fields = fieldsV1 as Readonly<Record<string, object>>
    return Object.keys({ ...fields['f:data'], ...fields['f:stringData'] })
  })
  return [...new Set(names)].filter((name) => name !== '.').map((name) => name.slice('f:'.length))
}

/** The source of a pattern that matches a text as a whole word or host name. */
export function wordPattern(text: string): string {
  return `(?<![-\\w.])${RegExp.escape(text)}(?![-\\w.])`
}
