import type { Caller, Member } from '../../member/index.ts'
import { DowngradeAction, type DowngradeRequest } from '../../../proto/index.ts'
import { downgradeRefusal } from '../status.ts'

/** Captures major and minor; a patch number and suffix are accepted and ignored. */
const VERSION_FORM = /^(\d+)\.(\d+)(?:\.\d+(?:[-+].+)?)?$/

/**
 * Validates, enables or cancels a downgrade to the previous minor version. Returns the cluster
 * version before the change, such as `3.7`. Enabling lowers the cluster version, so that members of
 * the older version can replace the current ones.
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
      // As in etcd, cancelling succeeds even if no downgrade is in progress.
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

/** Normalizes a version to the form of cluster versions: `3.6.0`. */
function targetOf(version: string): string {
  const [, major, minor] = VERSION_FORM.exec(version) ?? []
  if (major === undefined || minor === undefined) throw downgradeRefusal('wrongFormat')
  return `${Number(major)}.${Number(minor)}.0`
}

function versionBefore(version: string): string {
  const [major, minor] = version.split('.')
  return `${major}.${Number(minor) - 1}.0`
}
