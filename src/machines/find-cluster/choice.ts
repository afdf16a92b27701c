// Chooses among the clusters that a command could mean. Pure.
import { shellLine, UsageError } from '../../base/index.ts'
import type { KubeconfigContextSummary } from '../../kube/client/kubeconfig/index.ts'
import type { LocalKeelsonInstallation } from './own-cluster.ts'

/** A cluster's API, and the kubeconfig by which a command reaches it. */
export interface CommandKubeApiTarget {
  readonly context: KubeconfigContextSummary
  /** Undefined if the context is one of kubectl's. */
  readonly own?: LocalKeelsonInstallation | undefined
  /** It is a cluster of `keelson up` that has no process. */
  readonly isStopped?: boolean
}

/** What a command does with its cluster. */
export interface CommandAccessNeeds {
  /** It names its cluster on stderr before it does anything. */
  readonly writes?: boolean
  readonly needsAdministrator?: boolean
}

/** What a command finds when no flag names its cluster. */
export interface ClusterTargetCandidates {
  /** Of this folder and of this machine. */
  readonly own: readonly CommandKubeApiTarget[]
  readonly ofKubectl: CommandKubeApiTarget | undefined
  /** `$KUBECONFIG` names the files of kubectl. */
  readonly hasVariable: boolean
}

/**
 * Undefined if there is no candidate. If kubectl's context is one of this host's clusters, a
 * command that `needsAdministrator` takes the administrator's kubeconfig, and others the user's.
 */
export function chooseAmong(
  { own, ofKubectl, hasVariable }: ClusterTargetCandidates,
  { writes, needsAdministrator }: CommandAccessNeeds,
): CommandKubeApiTarget | undefined {
  const twin = ofKubectl && own.find((one) => hasSameCa(one.context, ofKubectl.context))
  // A machine's commands need its keys and settings. Beside `up`, the variable picks the user too.
  const namesUser =
    hasVariable && twin?.own?.kind === 'up' && ofKubectl?.context.files[0] !== twin.own.kubeconfig
  const ofUser = twin !== undefined && needsAdministrator && !namesUser ? twin : ofKubectl
  if (hasVariable && ofUser !== undefined) return ofUser
  // Another CA at the same address is that of a cluster which this host no longer has.
  const isStale = own.some((one) => !one.isStopped && one.context.url === ofUser?.context.url)
  const usable = ofUser !== undefined && (twin !== undefined || !isStale) ? [ofUser] : []
  const all = [...own.filter((one) => one !== twin), ...usable]
  // A change that was meant for the stopped cluster of a folder must not reach kubectl's.
  const hasOther = all.some((one) => !one.isStopped && (one.own || !(writes || needsAdministrator)))
  const meant = hasOther ? all.filter((one) => !one.isStopped) : all
  if (meant.length > 1) throw ambiguity(meant.map((one) => [flagsFor(one), targetText(one)]))
  return meant[0]
}

/** The refusal of a command that could mean each of these clusters. */
export function ambiguity(
  choices: readonly (readonly [flags: readonly string[], name: string])[],
): UsageError {
  const ways = choices.map(([flags, name]) => `${shellLine(flags)} for ${name}`)
  return new UsageError(`more than one cluster could be meant; pass ${ways.join(', or ')}`)
}

/** The name of a target inside a sentence. */
export function targetText({ own, context: { name, files, url } }: CommandKubeApiTarget): string {
  if (own !== undefined) return `the cluster in ${own.dir} (${url})`
  const file = files.join(', ')
  return `${name === undefined ? `the cluster of ${file}` : `the context ${name} of ${file}`} (${url})`
}

function flagsFor({ own, context }: CommandKubeApiTarget): readonly string[] {
  return own === undefined ? ['--kubeconfig', context.files[0] ?? ''] : ['--data-dir', own.dir]
}

/** During a rotation a kubeconfig has two CAs, and an older copy of it has one of them. */
export function hasSameCa(a: KubeconfigContextSummary, b: KubeconfigContextSummary): boolean {
  const certificatesOf = ({ ca = '' }: KubeconfigContextSummary): readonly string[] =>
    ca.replaceAll(/\s/g, '').match(/[\w+/=]{100,}/g) ?? []
  return certificatesOf(a).some((one) => certificatesOf(b).includes(one))
}
