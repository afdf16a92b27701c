import { sleep, type Log } from '../../base/index.ts'
import { realClock, type RunningMember } from '../../member/index.ts'
import { notifyReady } from './notify-ready.ts'

/** Clients are let in after so many election timeouts, even while there is no leader. */
const PATIENCE_ELECTIONS = 2

/**
 * Waits until the cluster knows of this life. Once that is applied, so is all that was acknowledged
 * before: as in etcd, no read is older. Without a quorum it does not come, and what there is can
 * still be read.
 */
export async function letBegin(
  member: RunningMember,
  electionMs: number,
): Promise<{ readonly done: Promise<boolean> }> {
  const done = member.upkeep.publish()
  await Promise.race([done, sleep(realClock, PATIENCE_ELECTIONS * electionMs)])
  return { done }
}

/** Once the cluster knows of this member, the world is told that it serves. */
export async function announce(
  member: RunningMember,
  published: Promise<boolean>,
  log: Log,
): Promise<void> {
  if (!(await published) || !(await member.membership.joined())) return
  log.info('ready to serve client requests')
  await notifyReady(process.env['NOTIFY_SOCKET'], log)
}
