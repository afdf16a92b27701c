import { goJson } from '../../../../base/index.ts'
import type { JsonObject } from '../../../../proto/index.ts'
import { isSameJson } from '../../../api/json.ts'
import { isConfiguration } from '../matching/cached-admission-config.ts'
import { inVersion } from '../matching/versions.ts'
import type { AdmissionPlugin, AdmissionAttributes, AdmissionObjectReader } from '../plugin.ts'
import {
  AdmissionWebhookList,
  requestFor,
  type AdmissionWebhook,
  type MatchedWebhook,
} from './hooks.ts'
import { normalized, patched } from './patch.ts'
import { review, type WebhookInvocation } from './review.ts'
import { withoutServerFields, withServerFields } from './server-fields.ts'

const PREFIX = 'mutatingwebhookconfigurations/'
const hooks = new AdmissionWebhookList(PREFIX)

/**
 * Calls the mutating webhooks in order. If one changes the object, the built-in plugins run once
 * more, and so do the webhooks with `reinvocationPolicy: IfNeeded` that came before a change.
 */
export const mutatingWebhooks: AdmissionPlugin = {
  name: 'MutatingAdmissionWebhook',
  reads: [PREFIX, 'namespaces/'],
  isDynamic: true,
  handles: ({ kind }) => !isConfiguration(kind),
  callsOut: (kind, lookup) => hooks.names(kind, lookup),

  async mutate(attributes, lookup, again) {
    const matched = hooks.matching(attributes, lookup)
    if (matched.length === 0) return attributes.object
    const rounds = new MutatingWebhookRounds(matched, attributes, lookup)
    const first = await rounds.run(0, attributes.object)
    again({
      isNeeded: first !== attributes.object,
      run(later) {
        const object = normalized(attributes, later)
        if (!isSameJson(object, normalized(attributes, first))) rounds.noteChange()
        return rounds.run(1, object)
      },
    })
    return first
  },
}

/** The calls of mutating webhooks for one attempt to write. */
class MutatingWebhookRounds {
  readonly #matched: readonly MatchedWebhook[]
  readonly #attributes: AdmissionAttributes
  readonly #lookup: AdmissionObjectReader
  /** The webhooks that were called and may be called again. */
  readonly #repeatable = new Set<AdmissionWebhook>()
  /** Those of them that have not seen a later change. */
  readonly #due = new Set<AdmissionWebhook>()

  constructor(
    matched: readonly MatchedWebhook[],
    attributes: AdmissionAttributes,
    lookup: AdmissionObjectReader,
  ) {
    this.#matched = matched
    this.#attributes = attributes
    this.#lookup = lookup
  }

  noteChange(): void {
    for (const hook of this.#repeatable) this.#due.add(hook)
  }

  /** Resolves with `given` itself if no webhook changes it. */
  async run(round: 0 | 1, given: JsonObject): Promise<JsonObject> {
    if (round === 1 && this.#due.size === 0) return given
    const attributes = this.#attributes
    const { services } = this.#lookup
    const isDelete = attributes.operation === 'DELETE'
    const shown = isDelete ? given : withoutServerFields(attributes, normalized(attributes, given))
    let object = shown
    for (const matched of this.#matched) {
      const { hook } = matched
      if (round === 1 && !this.#due.has(hook)) continue
      const request = await requestFor(matched, { ...attributes, object }, this.#lookup)
      if (request === undefined) continue
      const key = `round_${round}_index_${hook.index}`
      const changed = await this.#call({ hook, request, type: 'mutation', key })
      if (changed !== undefined) {
        object = changed
        this.noteChange()
      }
      if (hook.reinvocationPolicy === 'IfNeeded') this.#repeatable.add(hook)
    }
    if (object === shown) return given
    const converted = await inVersion(object, attributes.kind, services)
    return withServerFields(attributes, converted, services.random)
  }

  /** Resolves with the changed object, in the webhook's version. */
  async #call(invocation: WebhookInvocation): Promise<JsonObject | undefined> {
    const { hook, request, key } = invocation
    const annotate = (subject: string, facts: JsonObject): void => {
      const value = goJson({ configuration: hook.configuration, webhook: hook.name, ...facts })
      this.#attributes.notes.annotate(`${subject}.webhook.admission.k8s.io/${key}`, value)
    }
    annotate('mutation', { mutated: false })
    const patch = await review(invocation, this.#lookup.services)
    if (patch.length === 0) return undefined
    const object = patched(invocation, patch)
    annotate('patch', { patch, patchType: 'JSONPatch' })
    if (isSameJson(object, request.object)) return undefined
    annotate('mutation', { mutated: true })
    return object
  }
}
