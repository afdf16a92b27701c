// What runs beside a vote-only member, in its process.
import {
  backoffMs,
  errorText,
  hostOfUrl,
  nap,
  type BackoffDelays,
  type Log,
} from '../../base/index.ts'
import { ApiServerFailover } from '../../kube/client/http/api-server-failover.ts'
import { realClock, realRandom } from '../../os/index.ts'
import { remoteDeps } from '../../kube/control-plane/process/remote-deps.ts'
import { keepRunning } from '../../os/supervisor/index.ts'
import { KEELSON_VERSION } from '../../os/program/version.ts'
import { CaRotationFollower } from '../certificates/follower.ts'
import { readCa } from '../layout/machine-dir.ts'
import { urlOf, type MachineRecord } from '../layout/machine.ts'
import { voterAccess } from './access.ts'
import { publishVoter } from './reports.ts'
import type { MemberCompanionHost, MemberCompanion } from '../member/components.ts'

/** A new leader does not know at once which of its peers are up. */
const RETRY: BackoffDelays = { firstMs: 20, maxMs: 2000 }
const IDLE_MS = 24 * 3_600_000

interface VoteOnlyCompanionDeps {
  readonly log: Log
  readonly signal: AbortSignal
}

/** Gives the lead away, and follows rotations and revocations as an agent does elsewhere. */
export function voterCompanion(machine: MachineRecord): MemberCompanion {
  return (member, log) => {
    const stopping = new AbortController()
    const deps = { log, signal: stopping.signal }
    const run = (): Promise<undefined> => followKeys(machine, member, deps)
    // A stop does not wait for its requests, since it completes each step after a restart.
    void keepRunning({ name: 'the follower of the keys', run }, deps)
    const ended = declineLead(member, deps)
    return {
      close: () => {
        stopping.abort()
        return ended
      },
    }
  }
}

/**
 * The leader takes the backups and holds the API's address. This member must still stand for
 * election, because it may be the only survivor that has the last writes.
 */
async function declineLead(
  member: MemberCompanionHost,
  { log, signal }: VoteOnlyCompanionDeps,
): Promise<void> {
  const random = realRandom()
  const leads = (): boolean => member.leader() === member.identity.id
  let wake = (): void => {}
  const unsubscribe = member.onLeaderChange(() => wake())
  for (let tries = 0; !signal.aborted;) {
    await member.resign().catch((error: unknown) => {
      log.warn('cannot transfer the leadership to another member', { error: errorText(error) })
    })
    tries = leads() ? tries + 1 : 0
    const waitMs = tries > 0 ? backoffMs(RETRY, tries, random) : IDLE_MS
    await nap(realClock, waitMs, signal, (end) => (wake = end))
  }
  unsubscribe()
}

async function followKeys(
  machine: MachineRecord,
  member: MemberCompanionHost,
  basics: VoteOnlyCompanionDeps,
): Promise<undefined> {
  const { id } = member.identity
  const follower = new CaRotationFollower(machine, (await readCa(machine.dir)) ?? '')
  const servers = (): string[] => {
    const others = member.members().filter(({ ID, isLearner }) => ID !== id && !isLearner)
    return others.map(({ peerURLs: [url = ''] }) => urlOf(hostOfUrl(url), 'api'))
  }
  // A learner that has not caught up knows no members yet.
  const [first = urlOf(machine.member?.peers[0]?.ip ?? machine.ip, 'api')] = servers()
  const access = voterAccess(machine, first)
  const failover = new ApiServerFailover(access, {
    ...basics,
    clock: realClock,
    random: realRandom(),
  })
  const deps = remoteDeps(access, 'keelson', basics, (request) => {
    failover.setServers(servers())
    return failover.transport(request)
  })
  await follower.run(deps, (report) =>
    publishVoter(deps.client, id, { ...report, version: KEELSON_VERSION }),
  )
}
