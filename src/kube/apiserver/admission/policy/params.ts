import type { JsonObject } from '../../../../proto/index.ts'
import type { ParamRef } from '../../../api/generated/admissionregistration.ts'
import { partOf } from '../../../api/json.ts'
import { metadataOf } from '../../../api/metadata.ts'
import { selectorMatches, type ObjectLabels } from '../../../api/objects/selectors.ts'
import type { ServedKindWithStorage } from '../../served-kind-table.ts'
import { inVersion } from '../matching/versions.ts'
import type { AdmissionObjectReader } from '../plugin.ts'
import type { CustomKind } from '../../crd/custom-kinds.ts'

/** A policy or a binding cannot be applied, so the policy's failure policy decides. */
export class ConfigurationError extends Error {}

/**
 * The parameters that a binding selects for a request in `requestNamespace`. The policy is
 * evaluated once with each. Rejects with `ConfigurationError`.
 */
export async function selectParams(
  { kind, home }: ServedKindWithStorage,
  reference: ParamRef,
  requestNamespace: string,
  lookup: AdmissionObjectReader,
): Promise<readonly JsonObject[]> {
  const { name, selector, namespace = '', parameterNotFoundAction } = reference
  if (!kind.isNamespaced && namespace !== '') {
    const why = 'paramRef.namespace must not be provided for a cluster-scoped `paramKind`'
    throw new ConfigurationError(why)
  }
  if (kind.isNamespaced && namespace === '' && requestNamespace === '') {
    const why = 'in policy binding that matches cluster-scoped resources'
    throw new ConfigurationError(`cannot use namespaced paramRef ${why}`)
  }
  const prefix = kind.isNamespaced ? `${home}${namespace || requestNamespace}/` : home
  const isSelected = (one: JsonObject): boolean =>
    selectorMatches(selector, partOf(metadataOf(one), 'labels') as ObjectLabels)
  const named = name === undefined ? undefined : await lookup.get(prefix + name)
  const found = name === undefined ? lookup.list(prefix).filter(isSelected) : named ? [named] : []
  if (found.length === 0 && parameterNotFoundAction === 'Deny') {
    const why = 'no params found for policy binding with `Deny` parameterNotFoundAction'
    throw new ConfigurationError(why)
  }
  const fill = kind.filled ?? (kind as Partial<CustomKind>).filledForWebhook
  const filled = found.map((one) => fill?.(one) ?? one)
  return Promise.all(filled.map((one) => inVersion(one, kind, lookup.services)))
}
