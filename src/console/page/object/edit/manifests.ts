import { objectsOf, partOf, textIn, valueAt } from '../../../../kube/api/json.ts'
import type { JsonObject } from '../../../../proto/index.ts'
import type { ConsoleCallFailure, ObjectToApply } from '../../../protocol/index.ts'
import { namesMissingObject } from '../../../writes/index.ts'
import { withoutStringData } from '../secrets.ts'

/** An object to apply, before its dry run. */
export type ApplyYamlManifest = Omit<ObjectToApply, 'reviewed'>

/** The objects of some documents, with lists unpacked. Throws if one cannot be addressed. */
export function manifestsOf(
  documents: readonly JsonObject[],
  home: string,
): readonly ApplyYamlManifest[] {
  const objects = documents.flatMap((one) =>
    textIn(one, 'kind').endsWith('List') && Array.isArray(one['items'])
      ? objectsOf(one['items'])
      : [one],
  )
  if (objects.length === 0) throw new Error('The YAML contains no object.')
  return objects.map(withoutStringData).map((body, at) => {
    const metadata = partOf(body, 'metadata')
    const name = textIn(metadata, 'name')
    const apiVersion = textIn(body, 'apiVersion')
    const kind = textIn(body, 'kind')
    const needed = { apiVersion, kind, 'metadata.name': name || textIn(metadata, 'generateName') }
    const [missing] = Object.entries(needed).find(([, value]) => value === '') ?? []
    if (missing !== undefined) throw new Error(`Object ${at + 1} has no ${missing}.`)
    return { apiVersion, kind, namespace: textIn(metadata, 'namespace') || home, name, body }
  })
}

/**
 * Whether the dry run of `second` was refused for the lack of `first`: its namespace, its CRD, or
 * an object that admission looks up, such as a ServiceAccount or a PriorityClass.
 */
export function isPrerequisite(
  first: ApplyYamlManifest,
  second: ApplyYamlManifest,
  refusal: ConsoleCallFailure,
): boolean {
  const { code, message } = refusal
  if (first.kind === 'CustomResourceDefinition') {
    return (
      code === 'notFound' &&
      valueAt(first.body, 'spec.names.kind') === second.kind &&
      valueAt(first.body, 'spec.group') === second.apiVersion.split('/')[0]
    )
  }
  if (first.kind === 'Namespace' && code === 'notFound') return first.name === second.namespace
  const isElsewhere =
    /^(ServiceAccount|Role)$/.test(first.kind) && first.namespace !== second.namespace
  if (isElsewhere || !namesMissingObject(message)) return false
  // The last clause names what is missing, and the first the object that is refused.
  const words = (message.split(': ').at(-1) ?? '').split(/[\s"]+/)
  // Such as `serviceaccount`, `PriorityClass` or `roles.rbac.authorization.k8s.io`.
  const kinds = ['', 's', 'es'].map((ending) => first.kind.toLowerCase() + ending)
  const isKind = (word: string): boolean => kinds.includes(word.toLowerCase().replace(/\..*/, ''))
  return words.includes(first.name) && words.some(isKind)
}
