// The cluster of `token`, `machine` and `certificate`, which use a member's own keys if they can.
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { UsageError } from '../../base/index.ts'
import { installedDir } from '../layout/installed-dir.ts'
import { announce, findTarget, type CommandAccessNeeds, type ClusterTargetFlags } from './api.ts'
import { targetText } from './choice.ts'
import { ownClusters } from './find.ts'
import { MEMBER_FILES } from '../../store/process/enclosing-dirs.ts'

/** What such a command has chosen. */
export interface MachineCommandTarget {
  /** The cluster's directory on this host, or else this machine's, which may not exist. */
  readonly dataDir: string
  /** The kubeconfig leads to the cluster, and the keys in `dataDir` may be another's. */
  readonly usesKubeconfig?: boolean
  /** Undefined for the files of kubectl. */
  readonly kubeconfig?: string | undefined
  readonly context?: string | undefined
}

/** Follows the rule of all commands. */
export async function chooseMachine(
  flags: ClusterTargetFlags,
  purpose: CommandAccessNeeds,
): Promise<MachineCommandTarget> {
  const { dataDir = await installedDir(), kubeconfig, context } = flags
  const isNamed = (kubeconfig ?? context) !== undefined
  const hasVariable = flags.dataDir === undefined && Boolean(process.env['KUBECONFIG'])
  const [here] = await ownClusters(dataDir)
  // A member that only votes has keys, but no kubeconfig by which the rule would find it.
  if (here?.kind === 'member' && !existsSync(here.kubeconfig) && !isNamed && !hasVariable) {
    if (purpose.writes) await announceMember(dataDir)
    return { dataDir }
  }
  // Earlier releases take any named directory that has a copy of the administrator's kubeconfig.
  const copy = join(dataDir, MEMBER_FILES.kubeconfig)
  const isCopy = flags.dataDir !== undefined && here === undefined && existsSync(copy)
  const file = kubeconfig ?? (isCopy ? copy : undefined)
  const target = await findTarget(
    { ...flags, kubeconfig: file },
    { ...purpose, needsAdministrator: true },
  )
  if (purpose.writes) announce(targetText(target))
  const { own } = target
  if (own?.kind === 'member') return { dataDir: own.dir, context }
  return {
    dataDir: own?.dir ?? dataDir,
    kubeconfig: own?.kubeconfig ?? file,
    context,
    usesKubeconfig: true,
  }
}

/** For a command that only a member can run. Elsewhere, that command refuses by itself. */
export async function announceMember(dir: string): Promise<void> {
  const [own] = await ownClusters(dir)
  if (own?.kind === 'member') announce(`the cluster in ${own.dir}`)
}

/** Throws if the only cluster that the user can mean is that of `keelson up`. */
export async function refuseUpCluster(dir: string): Promise<void> {
  // A user other than root cannot look into a machine's directory, but can see that it exists.
  const isAbsent = dir === (await installedDir()) && !existsSync(dir)
  const [own] = await ownClusters(isAbsent ? undefined : dir)
  if (own?.kind !== 'up') return
  throw new UsageError(
    'this command works only as root on a machine of keelson init or join, ' +
      `but the cluster in ${own.dir} belongs to keelson up; ` +
      'change that cluster with the flags of keelson up, or with keelson cluster',
  )
}
