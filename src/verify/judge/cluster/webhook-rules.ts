import * as admission from '../../../kube/api/generated/admissionregistration.ts'
import { Service, type Secret } from '../../../kube/api/generated/core.ts'
import { keyOf } from '../../../kube/api/objects/resource.ts'
import { selectorMatches } from '../../../kube/api/objects/selectors.ts'
import type { KubeInvariantCheck } from './check.ts'
import { exists, type KubeObjectHistory, type ObjectTransition } from './kube-object-history.ts'

/** An API server whose cache lags may not know a younger webhook, as in Kubernetes. */
const KNOWN_MS = 20_000

/** No Secret gets past a webhook that must not fail and whose Service never existed. */
export function* judgeWebhooks(
  { lifetime, before, now }: ObjectTransition<Secret>,
  history: KubeObjectHistory,
): Iterable<KubeInvariantCheck> {
  if (before !== undefined || now === undefined) return
  const createdAt = lifetime.versions[0]?.at ?? 0
  for (const { object, versions } of history
    .ever(admission.ValidatingWebhookConfiguration)
    .filter(exists)) {
    if (createdAt - (versions.at(-1)?.at ?? 0) < KNOWN_MS) continue
    for (const {
      name,
      clientConfig: { service },
      rules = [],
      ...hook
    } of object.webhooks ?? []) {
      if (!service || history.named(Service, keyOf(service)).length > 0) continue
      if (!rules.some(({ resources }) => resources?.includes('secrets'))) continue
      if (!selectorMatches(hook.objectSelector, now.metadata.labels)) continue
      const text = `a Secret was stored although the webhook ${name} cannot be called`
      yield { rule: 'webhook', holds: hook.failurePolicy === 'Ignore', text, objects: [now] }
    }
  }
}
