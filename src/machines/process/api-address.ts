// `--api-address`: a virtual IP, which the leader of the store holds.
import { errorText, sleep, ThrottledLog, UsageError, type Log } from '../../base/index.ts'
import { ConfigMap } from '../../kube/api/generated/core.ts'
import { CLUSTER_INFO } from '../../kube/api/objects/credentials/bootstrap-token.ts'
import { ApiRefusal } from '../../kube/client/api-client.ts'
import {
  assertArping,
  holdAddress,
  holdAndAnnounce,
  isAnswered,
  linkFor,
  releaseAddress,
} from '../../kube/network/host/lan-address.ts'
import type { Member } from '../../store/member/index.ts'
import { realClock } from '../../os/index.ts'
import { commandClient } from '../layout/discovery.ts'
import { readCa } from '../layout/machine-dir.ts'
import { urlOf, type MachineRecord } from '../layout/machine.ts'
import type { MemberCompanion } from '../member/components.ts'

const RENEW_MS = 1000
/** A member that is killed or frozen loses the address after this long. */
const LIFE_SECONDS = 3

/** Rejects unless this machine could hold the address. A new one must be no stranger's. */
export async function checkApiAddress(
  address: string,
  { dir, ip }: MachineRecord,
  isNew: boolean,
): Promise<void> {
  const link = linkFor(address, ip)
  if (link === undefined) {
    throw new UsageError(
      `--api-address ${address} must be an unused address in the subnet of ${ip}`,
    )
  }
  assertArping(address)
  if (isNew && (await isAnswered(address, link)) && !(await isOwnApi(address, dir))) {
    throw new UsageError(
      `--api-address ${address} is in use by another host; choose an unused address`,
    )
  }
}

/** Another member may have got the flag earlier. An answer over TLS proves that. */
async function isOwnApi(address: string, dir: string): Promise<boolean> {
  const ca = await readCa(dir)
  if (ca === undefined) return false
  return commandClient({ url: urlOf(address, 'api'), ca })
    .get(ConfigMap, CLUSTER_INFO)
    .then(
      () => true,
      (error: unknown) => error instanceof ApiRefusal,
    )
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
    const hold = heldOn === undefined ? holdAndAnnounce : holdAddress
    if (link !== undefined) await hold(address, link, LIFE_SECONDS, warn).catch(warn)
    else if (heldOn !== undefined) await releaseAddress(address, heldOn).catch(warn)
    heldOn = link
    if (!signal.aborted) await sleep(realClock, RENEW_MS, wake.signal).catch(() => undefined)
  }
  unsubscribe()
}
