// How a request from outside the cluster gets in.
import { HTTPRoute } from '../../../addons/gateway-api/types.ts'
import { Service } from '../../../api/generated/core.ts'
import { Ingress } from '../../../api/generated/networking.ts'
import type { KubeObject } from '../../../api/objects/resource.ts'
import { kubectl } from '../commands.ts'
import type { DiagnosisClusterView } from '../evidence.ts'
import { findingOf, type TracedFinding } from '../finding.ts'

/** The Ingresses and HTTPRoutes that name a host, or else a wildcard for it, or else no host. */
export function routesFor(
  host: string,
  namespace: string,
  evidence: DiagnosisClusterView,
): readonly KubeObject[] {
  const ingresses = evidence.list(Ingress).map((object) => {
    const { rules = [{ host: '' }] } = object.spec
    return { object, hosts: rules.map((rule) => rule.host ?? '') }
  })
  const routes = evidence
    .list(HTTPRoute)
    .filter(({ spec }) => spec.parentRefs?.some(({ kind }) => kind !== Service.kind))
    .map((object) => ({ object, hosts: object.spec.hostnames ?? [''] }))
  const matching = (test: (name: string) => boolean): readonly KubeObject[] =>
    [...ingresses, ...routes].filter(({ hosts }) => hosts.some(test)).map(({ object }) => object)
  const ranks = [
    matching((name) => name === host),
    matching((name) => name.startsWith('*.') && host.endsWith(name.slice(1))),
    // A catch-all in another namespace answers for another application.
    matching((name) => name === '').filter(({ metadata }) => metadata.namespace === namespace),
  ]
  return ranks.find((objects) => objects.length > 0) ?? []
}

/** A host without a route.  */
export function unroutedHost(host: string): TracedFinding {
  return findingOf('HostNotRouted', `No Ingress or HTTPRoute has a rule for the host ${host}.`, {
    look: kubectl(undefined, 'get', 'ingresses', '--all-namespaces'),
  })
}
