import type { EvictionThresholds } from '../../kube/node/upkeep/thresholds.ts'
import { hardThresholdsOf } from '../../kube/control-plane/like-k3s/index.ts'
import type { NodeSettings } from '../../kube/settings/node.ts'
import { nodeDnsAddress } from './addresses.ts'

/** The kubelet's `/configz`, with the fields of its configuration that the agent has too. */
export function configzOf(flags: NodeSettings, address: string): object {
  const gracePeriods = [...(flags.evictionSoftGracePeriod ?? [])]
  const clusterDns = flags.dns ? nodeDnsAddress(flags) : flags.clusterDns
  const kubeletconfig = {
    address,
    port: flags.port,
    authentication: { anonymous: { enabled: false }, webhook: { enabled: true } },
    authorization: { mode: 'Webhook' },
    containerRuntimeEndpoint: `unix://${flags.runtimeEndpoint.replace(/^unix:\/\//, '')}`,
    staticPodPath: flags.podManifestPath,
    podLogsDir: flags.podLogsDir,
    containerLogMaxSize: String(flags.containerLogMaxSize),
    containerLogMaxFiles: flags.containerLogMaxFiles,
    clusterDomain: flags.clusterDomain,
    clusterDNS: clusterDns === undefined ? undefined : [clusterDns],
    resolvConf: flags.resolvConf,
    allowedUnsafeSysctls: flags.allowedUnsafeSysctls,
    cgroupsPerQOS: flags.cgroups,
    systemReserved: flags.systemReserved,
    kubeReserved: flags.kubeReserved,
    evictionHard: thresholdTexts(hardThresholdsOf(flags)),
    evictionSoft: flags.evictionSoft && thresholdTexts(flags.evictionSoft),
    evictionSoftGracePeriod:
      flags.evictionSoftGracePeriod &&
      Object.fromEntries(gracePeriods.map(([signal, ms]) => [signal, `${ms / 1000}s`])),
    evictionMaxPodGracePeriod: flags.evictionMaxPodGracePeriod,
    evictionPressureTransitionPeriod: `${flags.evictionPressureTransitionPeriod / 1000}s`,
    imageGCHighThresholdPercent: flags.imageGcHighThreshold,
    imageGCLowThresholdPercent: flags.imageGcLowThreshold,
  }
  return { kubeletconfig }
}

function thresholdTexts(thresholds: EvictionThresholds): Readonly<Record<string, string>> {
  return Object.fromEntries(
    [...thresholds].map(([signal, { value, isShare }]) => {
      return [signal, isShare ? `${Number((value * 100).toFixed(6))}%` : String(value)]
    }),
  )
}
