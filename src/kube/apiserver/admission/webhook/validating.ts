import { isConfiguration } from '../matching/cached-admission-config.ts'
import type { AdmissionPlugin } from '../plugin.ts'
import { AdmissionWebhookList, requestFor } from './hooks.ts'
import { review, type WebhookInvocation } from './review.ts'

const PREFIX = 'validatingwebhookconfigurations/'
const hooks = new AdmissionWebhookList(PREFIX)

/** Calls the validating webhooks, all at once. */
export const validatingWebhooks: AdmissionPlugin = {
  name: 'ValidatingAdmissionWebhook',
  reads: [PREFIX, 'namespaces/'],
  isDynamic: true,
  handles: ({ kind }) => !isConfiguration(kind),
  callsOut: (kind, lookup) => hooks.names(kind, lookup),

  async validate(attributes, lookup) {
    const invocations: WebhookInvocation[] = []
    for (const matched of hooks.matching(attributes, lookup)) {
      const request = await requestFor(matched, attributes, lookup)
      if (request === undefined) continue
      const key = `round_0_index_${invocations.length}`
      invocations.push({ hook: matched.hook, request, type: 'validating', key })
    }
    if (invocations.length === 0) return
    const reviews = invocations.map((invocation) => review(invocation, lookup.services))
    // The first refusal to arrive wins, but the warnings of all webhooks reach the client.
    try {
      await Promise.all(reviews)
    } finally {
      await Promise.allSettled(reviews)
    }
  },
}
