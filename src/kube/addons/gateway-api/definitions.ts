import { CustomResourceDefinition } from '../../api/generated/apiextensions.ts'
import { ClusterRole } from '../../api/generated/rbac.ts'
import type { Resource } from '../../api/objects/resource.ts'
import { parseRules } from '../../api/rbac/default-roles/notation.ts'
import { defaultObject, type DefaultObject } from '../addon.ts'
import { SCHEMAS } from './schemas.ts'
import { Gateway, GATEWAY_GROUP, GatewayClass, HTTPRoute, ReferenceGrant } from './types.ts'

/** Groups under k8s.io need this annotation. The standard's own CRDs may be applied over these. */
const APPROVAL = { 'api-approved.kubernetes.io': "unapproved, Keelson's subset of Gateway API" }

/** The CRDs of the kinds of Gateway API that Keelson implements, and users' rights on them. */
export const GATEWAY_DEFINITIONS: readonly DefaultObject[] = [
  definitionOf(GatewayClass, ['gc'], {
    Controller: '.spec.controllerName',
    Accepted: statusOf('Accepted'),
  }),
  definitionOf(Gateway, ['gtw'], {
    Class: '.spec.gatewayClassName',
    Address: '.status.addresses[*].value',
    Programmed: statusOf('Programmed'),
  }),
  definitionOf(HTTPRoute, [], { Hostnames: '.spec.hostnames' }),
  definitionOf(ReferenceGrant, ['refgrant'], {}),
  roleOf('view', 'get list watch on gateways httproutes referencegrants'),
  // No role may create Gateways, whose pods and addresses count against no namespace's quota.
  roleOf('edit', 'create delete deletecollection patch update on httproutes'),
  roleOf('admin', 'create delete deletecollection patch update on referencegrants'),
]

function roleOf(role: string, rule: string): DefaultObject {
  const labels = { [`rbac.authorization.k8s.io/aggregate-to-${role}`]: 'true' }
  return defaultObject(ClusterRole, {
    metadata: { name: `keelson:gateway-api:${role}`, labels },
    rules: parseRules(`${rule} in ${GATEWAY_GROUP}`),
  })
}

function statusOf(condition: string): string {
  return `.status.conditions[?(@.type=="${condition}")].status`
}

function definitionOf(
  { apiVersion, kind, plural, isNamespaced }: Resource,
  shortNames: readonly string[],
  columns: Readonly<Record<string, string>>,
): DefaultObject {
  const openAPIV3Schema = SCHEMAS[kind]
  const version = {
    name: apiVersion.slice(GATEWAY_GROUP.length + 1),
    served: true,
    storage: true,
    schema: { openAPIV3Schema },
    subresources: openAPIV3Schema?.properties?.['status'] && { status: {} },
    additionalPrinterColumns: [
      ...Object.entries(columns).map(([name, jsonPath]) => ({ name, type: 'string', jsonPath })),
      { name: 'Age', type: 'date', jsonPath: '.metadata.creationTimestamp' },
    ],
  }
  return defaultObject(CustomResourceDefinition, {
    metadata: { name: `${plural}.${GATEWAY_GROUP}`, annotations: APPROVAL },
    spec: {
      group: GATEWAY_GROUP,
      scope: isNamespaced ? 'Namespaced' : 'Cluster',
      names: { kind, plural, shortNames, categories: ['gateway-api'] },
      versions: [version],
    },
  })
}
