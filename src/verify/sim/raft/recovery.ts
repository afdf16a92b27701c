import { isListed, showConf } from './raft-checker.ts'
import type { SimRaftCluster } from './cluster.ts'
import type { RaftLoad } from './raft-load.ts'
import type { SimRaftMember } from './sim-raft-member.ts'
import { TICK } from './profile.ts'
import { SimFailure } from '../sim-failure.ts'

/** The time allowed for recovery, in election timeouts. */
const RECOVERY_ELECTIONS = 40
/** Additional ticks per entry of backlog, because entries may be sent one by one. */
const TICKS_AN_ENTRY = 2

/**
 * Checks liveness: after the faults end, every member must apply a new proposal and have a read
 * answered. Returns the ticks that this took, and throws if it takes too long.
 */
export function recover(cluster: SimRaftCluster, load: RaftLoad): number {
  const began = cluster.now
  const elections = RECOVERY_ELECTIONS * campaignsPerChance(cluster)
  const ticksMax =
    elections * cluster.profile.raft.electionTicks + TICKS_AN_ENTRY * backlog(cluster)
  const target = cluster.checker.committed + 1
  const readsBefore = new Map([...cluster.members.values()].map((one) => [one, one.readsAnswered]))
  const isBack = (member: SimRaftMember): boolean =>
    member.applied >= target && member.readsAnswered > (readsBefore.get(member) ?? 0)

  cluster.every(TICK, () => {
    retireRemoved(cluster)
    for (const member of cluster.running()) {
      const status = member.status()
      const idle = status?.lastIndex === status?.commit
      if (idle && status?.role === 'leader') load.propose(member)
      member.askRead()
    }
    return true
  })
  while (!insiders(cluster).every(isBack)) {
    if (cluster.now > began + ticksMax * TICK) throw new SimFailure(describe(cluster, target))
    cluster.step()
  }
  return (cluster.now - began) / TICK
}

/**
 * The number of campaigns among which one can win. While a voter is unsure, an election may need
 * every vote, which only the longest log gets. Without pre-vote each campaign of another voter
 * starts a term and resets that member's timer, so it stands first only once in so many terms.
 */
function campaignsPerChance(cluster: SimRaftCluster): number {
  const conf = cluster.conf()
  if (cluster.profile.raft.preVote || conf === undefined) return 1
  const ids = new Set([...conf.voters, ...conf.votersOutgoing])
  const voters = insiders(cluster).filter(({ id }) => ids.has(id))
  return voters.some(isUnsure) ? voters.length : 1
}

/** Whether its log may have lost its end, and has no entry of a later term yet. */
function isUnsure(member: SimRaftMember): boolean {
  const cutTerm = member.status()?.cutTerm ?? 0
  return cutTerm > 0 && (member.log.term(member.log.lastIndex()) ?? 0) <= cutTerm
}

/** The number of entries between the least applied member and the longest log. */
function backlog(cluster: SimRaftCluster): number {
  const last = Math.max(...cluster.running().map(({ log }) => log.lastIndex()))
  return last - Math.min(...insiders(cluster).map(({ applied }) => applied))
}

/** The members of the newest configuration. */
function insiders(cluster: SimRaftCluster): SimRaftMember[] {
  const conf = cluster.conf()
  return [...cluster.members.values()].filter(({ id }) => conf === undefined || isListed(conf, id))
}

/**
 * Stops a removed member once all remaining members know of the removal. Until then one of them may
 * need its vote (Raft thesis, section 4.2.1).
 */
function retireRemoved(cluster: SimRaftCluster): void {
  const staying = insiders(cluster)
  for (const member of staying) cluster.restart(member)
  for (const member of cluster.running()) {
    const needed = staying.some((other) => other === member || isListed(other.conf, member.id))
    if (!needed && member.applied > 0) cluster.crash(member)
  }
}

function describe(cluster: SimRaftCluster, target: number): string {
  const lines = cluster.running().map((member) => {
    const status = member.status()
    const { role, term, leader, commit, lastIndex } = status ?? {}
    const place = `applied ${member.applied} of ${commit} of ${lastIndex}`
    const office = `${role} in term ${term} under ${leader}`
    return `  ${member.id}: ${office}, ${place}, ${showConf(member.conf)}`
  })
  return [`no recovery: ${target} is not applied by all with reads answered`, ...lines].join('\n')
}
