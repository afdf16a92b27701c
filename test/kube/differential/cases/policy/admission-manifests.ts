export const ADMISSION = 'admissionregistration.k8s.io/v1'

/** Matches no request, as no case defines this group. */
export const NO_REQUEST = {
  apiGroups: ['nothing.example.com'],
  apiVersions: ['v1'],
  operations: ['CREATE'],
  resources: ['nothings'],
}

/** A configuration with one webhook, which is never called. */
export function webhookConfiguration(kind: string) {
  const webhook = {
    name: 'check.example.com',
    admissionReviewVersions: ['v1'],
    sideEffects: 'None',
    clientConfig: { service: { namespace: 'default', name: 'nothing' } },
    rules: [NO_REQUEST],
  }
  return { apiVersion: ADMISSION, kind, webhooks: [webhook] }
}
