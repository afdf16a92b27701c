import { createHash } from 'node:crypto'
import { DiskError, type Clock } from '../../../base/index.ts'
import {
  DataDirError,
  isMendable,
  startMember,
  type MemberDeps,
  type MemberOptions,
  type RunningMember,
} from '../../../store/member/index.ts'
import { InitialClusterError, MembershipError } from '../../../store/state/membership/index.ts'
import { createServices } from '../../../store/server/index.ts'
import type { SimHost } from '../host.ts'
import { rpcHandler } from '../network/rpc-server.ts'

/** Real password hashing uses threads and real time, which the simulation cannot control. */
const PLAIN_PASSWORDS = {
  hash: async (password: string) => password,
  matches: async (password: string, hash: string) => password === hash,
}

/** Callbacks for a member's start and exit. */
export interface SimMemberCallbacks {
  /** The member is running. Its client services start next. */
  readonly started: (member: RunningMember) => void
  /** The member has published itself, and serves clients. */
  readonly ready?: () => void
  /** The member may exit because it has no place in the store that it finds. */
  readonly mayRefuse?: boolean
  /** The member has stopped for an expected reason and closed its resources. */
  readonly ended: (reason: Error) => void
}

/** Starts a member with all its services, as the server does. An unexpected error fails the run. */
export async function bootMember(
  host: SimHost & Pick<MemberDeps, 'findOlderBackups'>,
  options: MemberOptions,
  life: SimMemberCallbacks,
): Promise<void> {
  const { clock, network, random, name } = host
  let running: RunningMember | undefined
  const end = (error: unknown): void => {
    if (!(life.mayRefuse === true && isRefusal(error)) && !isGoodReason(error, options.mendsDisk)) {
      return throwLater(clock, error)
    }
    const gone = (): void => life.ended(error)
    if (running === undefined) gone()
    else running.stop().then(gone, gone)
  }
  try {
    const member = await startMember({ ...host, sha1 }, options, end)
    running = member
    life.started(member)
    const services = createServices(member, {
      passwordHasher: PLAIN_PASSWORDS,
      onFatal: (error) => clock.defer(() => member.fail(error)),
    })
    const [url = ''] = options.advertiseClientUrls
    await network.serve([url], rpcHandler(services, { clock, name, random }))
    if (await member.upkeep.publish()) life.ready?.()
  } catch (error) {
    end(error)
  }
}

/** Throws in a separate event, so that the caller cannot catch the error and the run fails. */
function throwLater(clock: Clock, error: unknown): void {
  clock.defer(() => {
    throw error
  })
}

/**
 * Whether a member may exit with this error: it was removed, or its disk failed or was lost.
 * Corruption is expected only in runs that damage disks.
 */
function isGoodReason(error: unknown, mendsDisk: boolean): error is Error {
  if (error instanceof MembershipError) return error.code === 'removed'
  if (error instanceof InitialClusterError) return error.code === 'startedBefore'
  if (mendsDisk && isMendable(error)) return true
  return error instanceof DiskError && (error.code === 'io' || error.code === 'noSpace')
}

function isRefusal(error: unknown): error is Error {
  if (error instanceof DataDirError) return ['otherStore', 'damaged'].includes(error.code)
  return error instanceof InitialClusterError
}

function sha1(bytes: Uint8Array): Uint8Array {
  return new Uint8Array(createHash('sha1').update(bytes).digest())
}
