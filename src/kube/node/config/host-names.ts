import type { Pod } from '../../api/generated/core.ts'

const LABEL_CHARS_MAX = 63
const KERNEL_NAME_CHARS_MAX = 64

const LOCAL_ENTRIES = [
  '127.0.0.1\tlocalhost',
  '::1\tlocalhost ip6-localhost ip6-loopback',
  'fe00::0\tip6-localnet',
  'fe00::0\tip6-mcastprefix',
  'fe00::1\tip6-allnodes',
  'fe00::2\tip6-allrouters',
]

/** What `hostname` prints in the pod. Throws if the kernel cannot hold the name. */
export function kernelHostname(pod: Pod, clusterDomain: string): string {
  const names = namesOf(pod, clusterDomain)
  const name = (pod.spec.setHostnameAsFQDN === true ? names[0] : names.at(-1)) ?? ''
  if (name.length <= KERNEL_NAME_CHARS_MAX) return name
  throw new Error(
    `failed to construct FQDN from pod hostname and cluster domain, FQDN ${name} is too long ` +
      `(${KERNEL_NAME_CHARS_MAX} characters is the max, ${name.length} characters requested)`,
  )
}

/** The `/etc/hosts` of a pod that has a network of its own. */
export function hostsFile(pod: Pod, podIps: readonly string[], clusterDomain: string): string {
  const own = podIps.map((ip) => [ip, ...namesOf(pod, clusterDomain)].join('\t'))
  const lines = ['# Kubernetes-managed hosts file.', ...LOCAL_ENTRIES, ...own]
  return `${lines.join('\n')}\n${aliasEntries(pod)}`
}

/** The `/etc/hosts` of a pod on the host's network: the node's, and the pod's aliases. */
export function hostNetworkHostsFile(pod: Pod, nodeHosts: string): string {
  return `# Kubernetes-managed hosts file (host network).\n${nodeHosts}${aliasEntries(pod)}`
}

/** The fully qualified name, if the pod has a subdomain, and then the short one. */
function namesOf({ metadata, spec }: Pod, clusterDomain: string): readonly string[] {
  if (spec.hostnameOverride) return [spec.hostnameOverride]
  const short = (spec.hostname || metadata.name).slice(0, LABEL_CHARS_MAX).replace(/[-.]+$/, '')
  if (!spec.subdomain) return [short]
  return [`${short}.${spec.subdomain}.${metadata.namespace}.svc.${clusterDomain}`, short]
}

function aliasEntries({ spec: { hostAliases = [] } }: Pod): string {
  if (hostAliases.length === 0) return ''
  const lines = hostAliases.map(({ ip, hostnames = [] }) => [ip, ...hostnames].join('\t'))
  return `\n# Entries added by HostAliases.\n${lines.join('\n')}\n`
}
