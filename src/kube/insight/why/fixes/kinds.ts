// Every kind of fix that `why` prints.
import type { SuggestedShellCommand } from '../commands.ts'

/**
 * A kind belongs here only if the objects prove its cause, and a test on real nodes applies it.
 * Those tests fail if they have not applied every kind.
 */
export const FIX_KINDS = [
  'addKey',
  'addRequestsForAutoscaler',
  'addResourcesForQuota',
  'allowDns',
  'allowEgress',
  'allowEviction',
  'allowIngress',
  'allowMeshCaller',
  'allowPlainText',
  'createClaim',
  'createConfigMap',
  'createLocalPathClass',
  'createSecret',
  'createServiceAccount',
  'deleteClaimUsers',
  'deleteOutdatedPod',
  'fitLimitRange',
  'lowerRequests',
  'makeExecutable',
  'matchVolume',
  'meetPodSecurity',
  'mountRuntimeSocket',
  'preferAntiAffinity',
  'rebindVolume',
  'relaxSpread',
  'removeHostPort',
  'removeNodeSelector',
  'resumeRollout',
  'runAsNobody',
  'runInShell',
  'selectRoleLabel',
  'setBackendPort',
  'setIngressClass',
  'setProbePort',
  'setTargetPort',
  'setTlsHosts',
  'tolerateTaints',
  'uncordonNode',
  'unsuspend',
  'useDefaultScheduler',
  'useDefaultStorageClass',
] as const

export type WhyFixKind = (typeof FIX_KINDS)[number]

/** A command that removes a proven cause. */
export interface WhyFixCommand {
  readonly kind: WhyFixKind
  readonly command: SuggestedShellCommand
}

/** Undefined if there is no command, as for a pod of an operator's own kind. */
export function fixOf(
  kind: WhyFixKind,
  command: SuggestedShellCommand | undefined,
): WhyFixCommand | undefined {
  return command && { kind, command }
}
