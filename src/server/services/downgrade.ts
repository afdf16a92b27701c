import type { Caller, Member } from '../../member/index.ts'
import { DowngradeAction, type DowngradeRequest } from '../../proto/index.ts'
import { downgradeRefusal } from '../status.ts'

/** Major and minor; a patch and what follows it is read and left out. */
const VERSION_FORM = /^(\d+)\.(\d+)(?:\.\d+(?:[-+].+)?)?$/

/**
 * Checks, begins or ends going back to the minor version before the cluster's; answers the
 * cluster's version as it was then, such as `3.7`. Beginning lets the cluster agree on the older
 * one, so that members that serve no more than that can take the place of others.
 */
export async function runDowngrade(
  member: Member,
  { action, version }: DowngradeRequest,
  call: Caller,
): Promise<string> {
  const wanted = action === DowngradeAction.CANCEL ? '' : targetOf(version)
  await member.linearizable()
  const current = member.clusterVersion()
  if (current === undefined) throw downgradeRefusal('noClusterVersion')
  const { downgrade } = member.status()
  switch (action) {
    case DowngradeAction.CANCEL:
      // There may be nothing to end (etcd).
      if (downgrade !== undefined) await setDowngrade(member, undefined, call)
      break
    case DowngradeAction.VALIDATE:
    case DowngradeAction.ENABLE:
      if (wanted !== versionBefore(current)) throw downgradeRefusal('wrongTarget')
      if (downgrade !== undefined) throw downgradeRefusal('inProgress')
      if (action === DowngradeAction.ENABLE) await setDowngrade(member, wanted, call)
      break
    default:
      throw downgradeRefusal('unknownAction')
  }
  return current.replace(/\.\d+$/, '')
}

async function setDowngrade(member: Member, ver: string | undefined, call: Caller): Promise<void> {
  const enabled = ver !== undefined
  await member.propose({ downgradeInfoSet: enabled ? { enabled, ver } : { enabled } }, call)
}

/** As the cluster's versions are written: `3.6.0`. */
function targetOf(version: string): string {
  const [, major, minor] = VERSION_FORM.exec(version) ?? []
  if (major === undefined || minor === undefined) throw downgradeRefusal('wrongFormat')
  return `${Number(major)}.${Number(minor)}.0`
}

function versionBefore(version: string): string {
  const [major, minor] = version.split('.')
  return `${major}.${Number(minor) - 1}.0`
}
