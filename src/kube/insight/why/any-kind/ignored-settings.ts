import { Node, type ConfigMap } from '../../../api/generated/core.ts'
import { objectsOf, partOf, textIn } from '../../../api/json.ts'
import { COREDNS_CUSTOM, GATEWAY_DNS } from '../../../api/objects/cluster-dns.ts'
import { SETTINGS_IGNORED } from '../../../api/objects/conditions.ts'
import { asJson, keyOf, type KubeObject } from '../../../api/objects/resource.ts'
import { customDnsOf } from '../../../network/dns/custom.ts'
import { on } from '../commands.ts'
import type { DiagnosisClusterView } from '../evidence.ts'
import { findingOf, type TracedFinding } from '../finding.ts'

/** The fields and annotations that, by an object's status, have no effect. */
export function ignoredSettingsFinding(object: KubeObject): TracedFinding | undefined {
  const condition = objectsOf(partOf(asJson(object), 'status')['conditions']).find(
    ({ type, status }) => type === SETTINGS_IGNORED && status === 'True',
  )
  return (
    condition &&
    findingOf(
      'SettingIgnored',
      `A setting of the ${object.kind} ${object.metadata.name} has no effect: ${textIn(condition, 'message')}.`,
      { look: on(object, 'describe') },
    )
  )
}

/** The parts of `coredns-custom` that Keelson's DNS leaves out. */
export function customDnsFinding(
  map: ConfigMap,
  evidence: DiagnosisClusterView,
): TracedFinding | undefined {
  if (keyOf(map.metadata) !== keyOf(COREDNS_CUSTOM)) return undefined
  const { problems } = customDnsOf(map.data)
  // On another Kubernetes, CoreDNS itself reads it.
  const isOurs = (): boolean =>
    evidence.list(Node).some(({ metadata }) => metadata.annotations?.[GATEWAY_DNS] !== undefined)
  if (problems.length === 0 || evidence.ifAllowed(isOurs) !== true) return undefined
  return findingOf(
    'SettingIgnored',
    `The cluster's DNS ignores parts of the ConfigMap ${COREDNS_CUSTOM.name}: ${problems.join('; ')}.`,
    {
      remedy: `Use only hosts, forward and rewrite name there, or the ConfigMap kube-dns. For any other directive, run CoreDNS as a Deployment, and forward its domain to that Service.`,
      look: on(map, 'get', '-o', 'yaml'),
    },
  )
}
