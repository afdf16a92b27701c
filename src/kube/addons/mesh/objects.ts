import { CustomResourceDefinition } from '../../api/generated/apiextensions.ts'
import { ClusterRole } from '../../api/generated/rbac.ts'
import { parseRules } from '../../api/rbac/default-roles/notation.ts'
import { defaultObject, type DefaultObject } from '../addon.ts'
import { GATEWAY_DEFINITIONS } from '../gateway-api/definitions.ts'
import { AccessPolicy } from './access-policy.ts'

const { apiVersion, kind, plural } = AccessPolicy
const [group = '', version = ''] = apiVersion.split('/')
const NAME = { type: 'string', maxLength: 253 }

/** Each name is required or has a narrow default, so that a misspelt field opens nothing. */
const CALLER = {
  type: 'object',
  required: ['serviceAccount'],
  properties: {
    namespace: { ...NAME, description: "The caller's namespace; by default the policy's." },
    serviceAccount: { ...NAME, description: `The caller's service account, or "*".` },
    ports: {
      type: 'array',
      items: { type: 'integer' },
      description: 'Ports of the pod, not of its Service; all by default.',
    },
  },
}

/** It has no CEL rule, which would make each idle API server load the library. */
const SPEC = {
  type: 'object',
  required: ['serviceAccount'],
  properties: {
    serviceAccount: { ...NAME, description: 'The service account of the called pods, or "*".' },
    allow: {
      type: 'array',
      maxItems: 64,
      items: CALLER,
      description: 'Who may call. Callers that no policy lists, and plain text, are refused.',
    },
  },
}

const DEFINITION = defaultObject(CustomResourceDefinition, {
  metadata: { name: `${plural}.${group}` },
  spec: {
    group,
    scope: 'Namespaced',
    names: { kind, plural },
    versions: [
      {
        name: version,
        served: true,
        storage: true,
        subresources: { status: {} },
        schema: {
          openAPIV3Schema: {
            type: 'object',
            required: ['spec'],
            properties: {
              spec: SPEC,
              status: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true },
            },
          },
        },
        additionalPrinterColumns: [
          { name: 'Account', type: 'string', jsonPath: '.spec.serviceAccount' },
          {
            name: 'Accepted',
            type: 'string',
            jsonPath: '.status.conditions[?(@.type=="Accepted")].status',
          },
          { name: 'Age', type: 'date', jsonPath: '.metadata.creationTimestamp' },
        ],
      },
    ],
  },
})

/** The mesh's CRDs, and the rights of the roles `view` and `edit` on its policies. */
export const MESH_OBJECTS: readonly DefaultObject[] = [
  ...GATEWAY_DEFINITIONS,
  DEFINITION,
  aggregated('view', 'get list watch'),
  aggregated('edit', 'create delete deletecollection patch update'),
]

function aggregated(role: string, verbs: string): DefaultObject {
  const labels = { [`rbac.authorization.k8s.io/aggregate-to-${role}`]: 'true' }
  const rules = parseRules(`${verbs} on ${plural} in ${group}`)
  return defaultObject(ClusterRole, { metadata: { name: `keelson:mesh:${role}`, labels }, rules })
}
