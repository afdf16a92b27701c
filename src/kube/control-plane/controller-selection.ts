import type { Addon } from '../addons/addon.ts'
import { ADDONS } from '../addons/index.ts'
import type { Controller } from '../client/runner/controller.ts'
import { CONTROLLERS } from '../controllers/index.ts'
import { podCidrs, podCidrsOf } from '../controllers/nodes/pod-cidrs.ts'

/** The older names that kube-controller-manager still takes. */
const ALIASES: ReadonlyMap<string, string> = new Map([
  ['attachdetach', 'persistentvolume-attach-detach-controller'],
  ['bootstrapsigner', 'bootstrap-signer-controller'],
  ['cronjob', 'cronjob-controller'],
  ['csrapproving', 'certificatesigningrequest-approving-controller'],
  ['csrcleaner', 'certificatesigningrequest-cleaner-controller'],
  ['csrsigning', 'certificatesigningrequest-signing-controller'],
  ['daemonset', 'daemonset-controller'],
  ['deployment', 'deployment-controller'],
  ['disruption', 'disruption-controller'],
  ['endpoint', 'endpoints-controller'],
  ['endpointslice', 'endpointslice-controller'],
  ['endpointslicemirroring', 'endpointslice-mirroring-controller'],
  ['ephemeral-volume', 'ephemeral-volume-controller'],
  ['garbagecollector', 'garbage-collector-controller'],
  ['horizontalpodautoscaling', 'horizontal-pod-autoscaler-controller'],
  ['job', 'job-controller'],
  ['namespace', 'namespace-controller'],
  ['nodeipam', 'node-ipam-controller'],
  ['nodelifecycle', 'node-lifecycle-controller'],
  ['persistentvolume-binder', 'persistentvolume-binder-controller'],
  ['podgc', 'pod-garbage-collector-controller'],
  ['pv-protection', 'persistentvolume-protection-controller'],
  ['pvc-protection', 'persistentvolumeclaim-protection-controller'],
  ['replicaset', 'replicaset-controller'],
  ['replicationcontroller', 'replicationcontroller-controller'],
  ['resource-claim-controller', 'resourceclaim-controller'],
  ['resourcequota', 'resourcequota-controller'],
  ['root-ca-cert-publisher', 'root-ca-certificate-publisher-controller'],
  ['serviceaccount', 'serviceaccount-controller'],
  ['serviceaccount-token', 'serviceaccount-token-controller'],
  ['statefulset', 'statefulset-controller'],
  ['tokencleaner', 'token-cleaner-controller'],
  ['ttl-after-finished', 'ttl-after-finished-controller'],
])

/**
 * Chooses as kube-controller-manager's `--controllers` does: the first entry that names a
 * controller decides, and `*` turns on the rest. Throws for an unknown name.
 */
export function selectControllers(
  entries: readonly string[],
  clusterCidr?: string,
): readonly Controller[] {
  const chosen = select('controller', CONTROLLERS, entries, ALIASES)
  if (clusterCidr === undefined) return chosen
  return chosen.map((one) => (one === podCidrs ? podCidrsOf(clusterCidr) : one))
}

/** Chooses add-ons in the same way. `none` is the empty list. */
export function selectAddons(entries: readonly string[]): readonly Addon[] {
  return entries.includes('none') ? [] : select('add-on', ADDONS, entries)
}

function select<Part extends { readonly name: string }>(
  noun: string,
  parts: readonly Part[],
  entries: readonly string[],
  aliases?: ReadonlyMap<string, string>,
): readonly Part[] {
  const names = [...new Set(parts.map(({ name }) => name))].toSorted()
  const chosen = new Map<string, boolean>()
  for (const entry of entries.filter((each) => each !== '*')) {
    const given = entry.replace(/^-/, '')
    const name = aliases?.get(given) ?? given
    if (!names.includes(name)) {
      const known = `the ${noun}s are ${names.join(', ')}`
      throw new Error(`there is no ${noun} ${JSON.stringify(given)}; ${known}`)
    }
    if (!chosen.has(name)) chosen.set(name, given === entry)
  }
  return parts.filter(({ name }) => chosen.get(name) ?? entries.includes('*'))
}
