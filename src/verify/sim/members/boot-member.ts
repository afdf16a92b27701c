import { createHash } from 'node:crypto'
import { DiskError, type Clock } from '../../../base/index.ts'
import {
  isMendable,
  startMember,
  type MemberOptions,
  type RunningMember,
} from '../../../member/index.ts'
import { InitialClusterError, MembershipError } from '../../../state/membership/index.ts'
import { createServices } from '../../../server/index.ts'
import type { SimHost } from '../host.ts'
import { rpcHandler } from '../network/rpc-server.ts'

/** Real hashes take threads and time that no simulated clock knows of. */
const PLAIN_PASSWORDS = {
  hash: async (password: string) => password,
  matches: async (password: string, hash: string) => password === hash,
}

/** Who hears of a member's life. */
export interface MemberLife {
  /** It runs; its services follow. */
  readonly started: (member: RunningMember) => void
  /** It cannot go on, as it should for that reason, and has closed what it had open. */
  readonly ended: (reason: Error) => void
}

/**
 * A member with all its services, as a process has them. Fails the run with whatever is no reason
 * for a sound process to end.
 */
export async function bootMember(
  { clock, disk, log, network, random, name }: SimHost,
  options: MemberOptions,
  life: MemberLife,
): Promise<void> {
  let running: RunningMember | undefined
  const end = (error: unknown): void => {
    if (!isGoodReason(error, options.mendsDisk)) return throwLater(clock, error)
    const gone = (): void => life.ended(error)
    if (running === undefined) gone()
    else running.stop().then(gone, gone)
  }
  try {
    const world = { clock, disk, log, network, random, sha1 }
    const member = await startMember(world, options, end)
    running = member
    life.started(member)
    const services = createServices(member, {
      clock,
      random,
      log,
      heartbeatMs: options.heartbeatMs,
      electionMs: options.electionMs,
      maxTxnOps: 128,
      maxRequestBytes: options.maxRequestBytes,
      slowCallMs: 300,
      progressNotifyMs: 0,
      passwordHasher: PLAIN_PASSWORDS,
      callers: { signedTokens: undefined, certificateNames: false },
      onFatal: (error) => clock.defer(() => member.fail(error)),
    })
    const [url = ''] = options.advertiseClientUrls
    await network.serve([url], rpcHandler(services, { clock, name, random }))
    await member.upkeep.publish()
  } catch (error) {
    end(error)
  }
}

/** Alone, so that it ends the run: who tells of it may catch what comes back. */
function throwLater(clock: Clock, error: unknown): void {
  clock.defer(() => {
    throw error
  })
}

/**
 * It was removed, or its disk failed or is gone: any other reason is a finding. So is damage, where
 * nobody damages disks.
 */
function isGoodReason(error: unknown, mendsDisk: boolean): error is Error {
  if (error instanceof MembershipError) return error.code === 'removed'
  if (error instanceof InitialClusterError) return error.code === 'startedBefore'
  if (mendsDisk && isMendable(error)) return true
  return error instanceof DiskError && (error.code === 'io' || error.code === 'noSpace')
}

function sha1(bytes: Uint8Array): Uint8Array {
  return new Uint8Array(createHash('sha1').update(bytes).digest())
}
