// `--api-address`: a virtual IP, which the leader of the store holds.
import { errorText, sleep, ThrottledLog, UsageError, type Log } from '../../base/index.ts'
import {
  announceAddress,
  holdAddress,
  isAnswered,
  linkFor,
  releaseAddress,
} from '../../kube/network/host/lan-address.ts'
import type { Member } from '../../member/index.ts'
import { findProgram, realClock } from '../../os/index.ts'
import type { MemberCompanion } from '../member/components.ts'

const RENEW_MS = 1000
/** A member that is killed or frozen loses the address after this long. */
const LIFE_SECONDS = 3

/** Rejects unless this machine could hold the address. That of a new cluster must be unused. */
export async function checkApiAddress(address: string, ip: string, isNew: boolean): Promise<void> {
  const link = linkFor(address, ip)
  if (link === undefined) {
    throw new UsageError(`--api-address ${address} must be another address in the subnet of ${ip}`)
  }
  if (findProgram('arping') === undefined) {
    throw new Error('--api-address needs the program arping; install iputils-arping or iputils')
  }
  if (isNew && (await isAnswered(address, link))) {
    throw new UsageError(`--api-address ${address} is in use by another host`)
  }
}

/**
 * Raft already elects one machine that reaches a majority, and a leader that loses its majority
 * steps down. So the address needs no election and no port of its own.
 */
export function apiAddressHolder(address: string, ip: string): MemberCompanion {
  return (member, log) => {
    const stopping = new AbortController()
    const ended = followLeadership(member, { address, ip }, log, stopping.signal)
    return {
      close: () => {
        stopping.abort()
        return ended
      },
    }
  }
}

async function followLeadership(
  member: Member,
  { address, ip }: Readonly<Record<'address' | 'ip', string>>,
  log: Log,
  signal: AbortSignal,
): Promise<void> {
  const notes = new ThrottledLog(realClock, log)
  const warn = (error: unknown): void => {
    notes.warn("cannot move the API's address", { address, error: errorText(error) })
  }
  let wake = new AbortController()
  const unsubscribe = member.onLeaderChange(() => wake.abort())
  signal.addEventListener('abort', () => wake.abort(), { once: true })
  let heldOn: string | undefined
  while (!signal.aborted || heldOn !== undefined) {
    wake = new AbortController()
    const isLeader = !signal.aborted && member.leader() === member.identity.id
    const link = isLeader ? linkFor(address, ip) : undefined
    if (link !== undefined) await holdAddress(address, link, LIFE_SECONDS).catch(warn)
    else if (heldOn !== undefined) await releaseAddress(address, heldOn).catch(warn)
    if (link !== undefined && heldOn === undefined) announceAddress(address, link).catch(warn)
    heldOn = link
    if (!signal.aborted) await sleep(realClock, RENEW_MS, wake.signal).catch(() => undefined)
  }
  unsubscribe()
}
