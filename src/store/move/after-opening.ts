import { showId } from '../../base/index.ts'
import { AlarmAction } from '../../proto/index.ts'
import { attemptOf } from './fence.ts'
import { withSource } from './source-client.ts'
import type { EtcdMoveHost } from './move-target.ts'

/** Says so if a member of the source runs again, at an address that Keelson has not taken. */
export async function returnedSource(
  { member, flags }: EtcdMoveHost,
  signal: AbortSignal,
): Promise<string | undefined> {
  const { source, members = [] } = member.move.record ?? {}
  const taken = member.members().flatMap(({ clientURLs }) => clientURLs)
  const left = members.filter(({ url }) => !taken.includes(url))
  if (left.length === 0) return undefined
  return withSource(flags, signal, async ({ client }) => {
    for (const { name, url } of left) {
      const status = await client.status(url).catch(() => undefined)
      if (status === undefined || showId(status.clusterId) !== source) continue
      return `etcd's member ${name} runs again at ${url}, and answers with old data: stop it`
    }
    return undefined
  })
}

/** A leader that was stalled may send its fence to an address that Keelson has taken since. */
export async function liftStrayFence({ member }: EtcdMoveHost, signal: AbortSignal): Promise<void> {
  for (const alarm of member.status().alarms) {
    if (attemptOf(member.identity.clusterId, alarm) === undefined) continue
    await member.propose({ alarm: { ...alarm, action: AlarmAction.DEACTIVATE } }, signal)
  }
}
