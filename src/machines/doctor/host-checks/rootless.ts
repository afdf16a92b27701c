import { accessSync, constants } from 'node:fs'
import { verdictsOf } from '../../../kube/health/finding.ts'
import { isRoot, openNamespaces } from '../../../os/isolation/namespaces.ts'
import type { HealthFinding } from '../../../base/health/finding.ts'

const TUN = '/dev/net/tun'

/** Whether root would be the only user in containers. It needs the right to create namespaces. */
export async function lacksSubordinateIds(): Promise<boolean> {
  if (isRoot()) return false
  const { holder, ids } = await openNamespaces()
  await holder.finish()
  return ids === 'single'
}

/** What real nodes cannot do for this user. It needs the right to create namespaces. */
export async function checkWithoutRoot(): Promise<HealthFinding[]> {
  if (isRoot()) return []
  const { warning } = verdictsOf('namespaces')
  const noIds = warning(
    'NoSubordinateIds',
    'This user has no subordinate ids, so containers and their files can belong only to root. ' +
      'Most images that switch users, such as nginx, then fail, so keelson up simulates pods ' +
      'by default.',
    'install newuidmap, and give this user a range in /etc/subuid and /etc/subgid',
  )
  const noTun = warning(
    'NoTunDevice',
    `This user cannot open ${TUN}, so containers cannot reach other hosts.`,
    `allow this user to read and write ${TUN}, unless your pods need no outside network`,
  )
  return [...((await lacksSubordinateIds()) ? [noIds] : []), ...(canOpenTun() ? [] : [noTun])]
}

function canOpenTun(): boolean {
  try {
    accessSync(TUN, constants.R_OK | constants.W_OK)
    return true
  } catch {
    return false
  }
}
