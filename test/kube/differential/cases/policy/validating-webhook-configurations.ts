import { stepsFor, type Suite } from '../../steps.ts'
import { webhookConfiguration } from './admission-manifests.ts'
import { clusterLifeCycle } from './life-cycles.ts'

const steps = stepsFor(webhookConfiguration('ValidatingWebhookConfiguration'))

export const suite: Suite = {
  cases: {
    ...clusterLifeCycle(steps, { 'webhooks.0.failurePolicy': 'Ignore' }),
    'has a webhook patched by name': [
      steps.create(),
      steps.strategic({ webhooks: [{ name: 'check.example.com', timeoutSeconds: 5 }] }),
    ],
  },
}
