// The refusals of the API server that the cluster causes, and not a mistake in the manifest. A plan
// says what to do about each, and goes on with the other manifests. Pure.
import { entryOf } from '../../api/json.ts'
import { groupVersion } from '../../api/kinds.ts'
import type { ParsedManifest } from '../../client/manifests/parse.ts'

/** The words of kube-apiserver, before and since it has ServiceCIDRs. */
const OUT_OF_RANGE = /failed to allocate IP (\S+): .*(does not match the current|the valid) range/
const K3S_SERVICES = '10.43.'

/** What to do without the kinds that k3s brings, by their group. */
const ADVICE: Readonly<Record<string, string>> = {
  'helm.cattle.io':
    "k3s has this kind, and so has Keelson's add-on helm; " +
    'otherwise install the chart with helm install',
  'traefik.io':
    "it comes with Traefik; install Traefik's chart, use a cluster with --like k3s, " +
    'or write the route as an Ingress or an HTTPRoute',
  'traefik.containo.us': 'Traefik 3 has this kind in traefik.io/v1alpha1; change the apiVersion',
  'k3s.cattle.io': 'only k3s itself uses this kind; leave the object out',
  'upgrade.cattle.io':
    'it upgrades k3s, and needs the system-upgrade-controller; on Keelson, leave the object out ' +
    'and use keelson upgrade',
}

/** `awaitsTraefik` says that the cluster has a HelmChart of Traefik. */
export function unknownKindText(
  { apiVersion, kind }: ParsedManifest,
  awaitsTraefik: boolean,
): string {
  const { group } = groupVersion(apiVersion)
  const advice =
    group === 'traefik.io' && awaitsTraefik
      ? 'the HelmChart kube-system/traefik has not installed it yet; ' +
        'see keelson why -n kube-system helmchart/traefik'
      : (entryOf(ADVICE, group) ?? 'is its CRD installed?')
  return `there is no kind ${kind} in ${apiVersion}; ${advice}`
}

/** Undefined unless the server's message is about a cluster IP outside of its range. */
export function outOfRangeText(message: string): string | undefined {
  const [, ip] = OUT_OF_RANGE.exec(message) ?? []
  if (ip === undefined) return undefined
  const likeK3s = ip.startsWith(K3S_SERVICES) ? ", as Keelson's --like k3s does" : ''
  return (
    `the cluster IP ${ip} is outside the cluster's range of Services; remove spec.clusterIP, ` +
    `or make the cluster with a --service-cluster-ip-range that holds it${likeK3s}`
  )
}
