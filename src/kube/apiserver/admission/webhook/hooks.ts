import type { JsonObject } from '../../../../proto/index.ts'
import type { MutatingWebhook } from '../../../api/generated/admissionregistration.ts'
import { objectsOf } from '../../../api/json.ts'
import type { ApiKind } from '../../../api/kinds.ts'
import { nameOf } from '../../../api/metadata.ts'
import { CachedAdmissionConfig } from '../matching/cached-admission-config.ts'
import { isSelected, matchedKind } from '../matching/rules.ts'
import { versioned, type VersionedAdmissionRequest } from '../matching/versions.ts'
import { refusal, type AdmissionAttributes, type AdmissionObjectReader } from '../plugin.ts'

/** A webhook of either type, as it is configured. */
export interface AdmissionWebhook extends MutatingWebhook {
  readonly configuration: string
  /** The position among all webhooks of its type. */
  readonly index: number
}

/** A webhook whose rules match a request, in the version `kind`. */
export interface MatchedWebhook {
  readonly hook: AdmissionWebhook
  readonly kind: ApiKind
}

/** The webhooks of one type, ordered by the name of their configuration and then as listed. */
export class AdmissionWebhookList {
  readonly #all: CachedAdmissionConfig<readonly AdmissionWebhook[]>

  /** `prefix` is the storage path of the configurations. */
  constructor(prefix: string) {
    this.#all = new CachedAdmissionConfig([prefix], (configurations) =>
      configurations.flatMap(hooksIn).map((hook, index) => ({ ...hook, index })),
    )
  }

  /** Whether any rule may match a write of this resource. */
  names({ plural }: ApiKind, lookup: AdmissionObjectReader): boolean {
    const isNamed = (resource: string): boolean =>
      resource[0] === '*' || resource.startsWith(plural)
    return this.#all.get(lookup).some(({ rules = [] }) => {
      return rules.some(({ resources = [] }) => resources.some(isNamed))
    })
  }

  matching(
    attributes: AdmissionAttributes,
    lookup: AdmissionObjectReader,
  ): readonly MatchedWebhook[] {
    return this.#all.get(lookup).flatMap((hook) => {
      const kind = matchedKind(hook.rules, hook.matchPolicy, attributes, lookup.services.kinds)
      return kind === undefined ? [] : [{ hook, kind }]
    })
  }
}

function hooksIn(configuration: JsonObject): readonly Omit<AdmissionWebhook, 'index'>[] {
  const hooks = objectsOf(configuration['webhooks']) as unknown as readonly MutatingWebhook[]
  return hooks.map((hook) => ({ ...hook, configuration: nameOf(configuration) }))
}

/**
 * The request to send to a webhook; undefined if its selectors or match conditions leave it out.
 * Rejects with `ApiError`.
 */
export async function requestFor(
  { hook, kind }: MatchedWebhook,
  attributes: AdmissionAttributes,
  lookup: AdmissionObjectReader,
): Promise<VersionedAdmissionRequest | undefined> {
  if (!(await isSelected(hook, attributes, lookup))) return undefined
  const request = await versioned(attributes, kind, lookup.services)
  if (hook.matchConditions === undefined) return request
  const { meetsConditions } = await import('../matching/admission-cel-evaluator.ts')
  const isMet = meetsConditions(hook.matchConditions, request, lookup.services)
  if (isMet === true) return request
  if (isMet === false || hook.failurePolicy === 'Ignore') return undefined
  throw refusal(attributes, isMet.error)
}
