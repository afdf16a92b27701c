import type { JsonObject } from '../../../../proto/index.ts'
import type { NamedRuleWithOperations } from '../../../api/generated/admissionregistration.ts'
import type { LabelSelector } from '../../../api/generated/meta.ts'
import { partOf } from '../../../api/json.ts'
import type { ApiKind } from '../../../api/kinds.ts'
import { metadataOf } from '../../../api/metadata.ts'
import { selectorMatches, type ObjectLabels } from '../../../api/objects/selectors.ts'
import { ApiError } from '../../api-error.ts'
import type { ServedKindTable } from '../../served-kind-table.ts'
import type { AdmissionAttributes, AdmissionObjectReader } from '../plugin.ts'

/** The selectors of a webhook, a policy or a binding. */
export interface AdmissionSelectors {
  readonly namespaceSelector?: LabelSelector | undefined
  readonly objectSelector?: LabelSelector | undefined
}

/**
 * The version of the resource in which the rules match a request; undefined if none does. Under
 * `Equivalent`, that may be another version than the request's.
 */
export function matchedKind(
  rules: readonly NamedRuleWithOperations[] = [],
  matchPolicy: string | undefined,
  attributes: AdmissionAttributes,
  kinds: ServedKindTable,
): ApiKind | undefined {
  const fitting = rules.filter((rule) => fitsAnyVersion(rule, attributes))
  if (fitting.some((rule) => namesVersion(rule, attributes.kind))) return attributes.kind
  if (matchPolicy === 'Exact') return undefined
  for (const rule of fitting) {
    const found = kinds.versionsOf(attributes.kind).find((kind) => {
      return namesVersion(rule, kind) && serves(kind, attributes.subresource)
    })
    if (found !== undefined) return found
  }
  return undefined
}

function fitsAnyVersion(rule: NamedRuleWithOperations, attributes: AdmissionAttributes): boolean {
  const { operations, resources = [], resourceNames = [], scope } = rule
  const { operation, kind, subresource, name } = attributes
  if (!allows(operations, operation)) return false
  if (scope !== '*' && (scope === 'Namespaced') !== kind.isNamespaced) return false
  if (resourceNames.length > 0 && !resourceNames.includes(name)) return false
  return resources.some((resource) => {
    const [plural = '', sub = ''] = resource.split('/')
    return allows([plural], kind.plural) && allows([sub], subresource)
  })
}

function namesVersion({ apiGroups, apiVersions }: NamedRuleWithOperations, kind: ApiKind): boolean {
  return allows(apiGroups, kind.group) && allows(apiVersions, kind.version)
}

function serves({ subresources }: ApiKind, subresource: string): boolean {
  return subresource === '' || subresources.some(({ name }) => name === subresource)
}

function allows(list: readonly string[] = [], value: string): boolean {
  return list.includes('*') || list.includes(value)
}

/** Whether both selectors match a request. Rejects with a 404 if its namespace does not exist. */
export async function isSelected(
  { namespaceSelector, objectSelector }: AdmissionSelectors,
  attributes: AdmissionAttributes,
  lookup: AdmissionObjectReader,
): Promise<boolean> {
  const { operation, kind, subresource, object, oldObject } = attributes
  const matches = (selector: LabelSelector | undefined, one: JsonObject | undefined): boolean =>
    one?.['metadata'] !== undefined &&
    selectorMatches(selector, partOf(metadataOf(one), 'labels') as ObjectLabels)
  const isObjectSelected =
    isEmpty(objectSelector) || matches(objectSelector, object) || matches(objectSelector, oldObject)
  if (!isObjectSelected) return false
  if (isEmpty(namespaceSelector)) return true
  // A Namespace is selected by the labels that it is about to get.
  const isWritten = isNamespaces(kind) && subresource === '' && operation !== 'DELETE'
  if (isWritten) return matches(namespaceSelector, object)
  const name = namespaceOf(attributes)
  return name === '' || matches(namespaceSelector, await readNamespace(name, lookup))
}

function isEmpty({ matchLabels = {}, matchExpressions = [] }: LabelSelector = {}): boolean {
  return Object.keys(matchLabels).length === 0 && matchExpressions.length === 0
}

function isNamespaces({ group, plural }: ApiKind): boolean {
  return group === '' && plural === 'namespaces'
}

/** The namespace of a request. A Namespace counts as being in itself. */
export function namespaceOf({ kind, namespace, name }: AdmissionAttributes): string {
  return isNamespaces(kind) ? name : namespace
}

/** Rejects with a 404 if the namespace does not exist. */
export async function readNamespace(
  name: string,
  lookup: AdmissionObjectReader,
): Promise<JsonObject> {
  const namespace = await lookup.get(`namespaces/${name}`)
  if (namespace !== undefined) return namespace
  throw new ApiError('NotFound', `namespaces "${name}" not found`, { name, kind: 'namespaces' })
}
