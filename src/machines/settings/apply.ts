import { join } from 'node:path'
import { errorText } from '../../base/index.ts'
import { withoutProxyFor } from '../../rpc/index.ts'
import { LIKE_SETTINGS } from '../../kube/settings/like.ts'
import { CLUSTER_SETTINGS, MEMBER_MACHINE_SETTINGS } from './machine.ts'
import { NODE_SETTINGS } from '../../kube/settings/node.ts'
import { readSettings } from '../../base/settings/setting.ts'
import type { MachineRecord } from '../layout/machine.ts'
import { memberBackupSettings, memberSetup, rangesOf } from '../process/member-flags.ts'
import { inForce, overruled, type CachedClusterSettings } from './cluster-values.ts'

/** The machine with these settings of its cluster in force. Throws for a bad value. */
export function withSettings<Own extends MachineRecord>(
  machine: Own,
  settings: CachedClusterSettings,
): Own {
  const { containerdDir, flags } = machine
  // A newer release may know more settings.
  const values = Object.fromEntries(
    Object.entries(inForce(settings)).filter(([name]) => Object.hasOwn(CLUSTER_SETTINGS, name)),
  )
  const member = machine.member && {
    ...machine.member,
    given: overruled(MEMBER_MACHINE_SETTINGS, machine.member.given, values),
  }
  const node = readSettings(NODE_SETTINGS, overruled(NODE_SETTINGS, flags.given, values))
  const { podNetwork, clusterDomain, like } = node
  const { disable } = readSettings(LIKE_SETTINGS, overruled(LIKE_SETTINGS, flags.given, values))
  const nodeLoadBalancers = node.nodeLoadBalancers && !(like && disable.includes('servicelb'))
  const clusterCidr = member
    ? rangesOf(member.given).pods
    : (values['cluster-cidr'] ?? flags.clusterCidr)
  // A network add-on writes to the usual folder. Otherwise no file of the host may come first.
  const isShared = !containerdDir || 'cni-conf-dir' in flags.given || podNetwork === 'none'
  const cniConfDir = isShared ? node.cniConfDir : join(containerdDir, 'cni')
  return {
    ...machine,
    member,
    settings,
    flags: {
      ...flags,
      podNetwork,
      clusterDomain,
      clusterCidr,
      cniConfDir,
      nodeLoadBalancers,
      like,
    },
  }
}

/** Keeps this process and its children from asking a proxy for an address inside the cluster. */
export function keepClusterOffProxy({ ip, flags, member, settings }: MachineRecord): void {
  const services = member
    ? rangesOf(member.given).services
    : inForce(settings)['service-cluster-ip-range']
  const inside = [ip, '.svc', flags.clusterDomain, flags.clusterCidr ?? '', services ?? '']
  Object.assign(process.env, withoutProxyFor(inside, process.env))
}

/** Rejects if the machine's member would not start. It reads no file, and asks no server. */
export async function checkMember({
  dir,
  member,
}: Pick<MachineRecord, 'dir' | 'member'>): Promise<void> {
  if (member === undefined) return
  const { checkServerSettings } = await import('../member/check-settings.ts')
  await checkServerSettings((await memberSetup(dir, member)).flags)
}

/** Rejects if the member, whose variables this process has, cannot take the cluster's backups. */
export async function checkBackupAccess({ dir, member, settings }: MachineRecord): Promise<void> {
  const { values } = settings
  if (member === undefined || !(values['backup-to'] || values['backup-password-file'])) return
  const { checkAccess, locationOf } = await import('../../store/backup/jobs/backup-plan.ts')
  const own = await memberBackupSettings(dir, member)
  const access = { location: locationOf(own.backupTo, own), passwordFile: own.backupPasswordFile }
  await checkAccess(access).catch((cause: unknown) => {
    const advice = 'a service reads new variables only when it restarts'
    throw new Error(`it cannot take backups: ${errorText(cause)}; ${advice}`, { cause })
  })
}
