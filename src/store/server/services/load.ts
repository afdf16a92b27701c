import { decodeLoadLimits, latin1ToBytes, TimeSlicer, type Clock } from '../../../base/index.ts'
import {
  LOAD_HISTORY_MS,
  LOAD_STEP_MS,
  spanOfPrefix,
  storedLimitsOf,
  type Caller,
  type Member,
  type MemberLoadAnswer,
} from '../../member/index.ts'
import { RpcError, type ServiceImplementation } from '../../../rpc/index.ts'
import { AuthError } from '../../state/auth/index.ts'
import { countKeys } from '../../state/mvcc/index.ts'
import { authorOf, isRoot } from '../auth/authenticator.ts'
import { checkReader } from '../auth/read-permission.ts'
import { headerOf } from '../header.ts'
import { summarizeLoad, type LoadViewer } from '../load-summary.ts'

const DEFAULT_SECONDS = 60

/** Keelson's own service for the clients and the prefixes that cause the load, and their limits. */
export function createLoadService(
  member: Member,
  clock: Clock,
): ServiceImplementation<'keelson.load.Load'> {
  // Any user may ask, so a flood of calls shares the members' answers, and adds them up in turns.
  const turns = new TimeSlicer(clock)
  const gathering = new Map<number, Promise<readonly MemberLoadAnswer[]>>()
  const gather = (periodMs: number): Promise<readonly MemberLoadAnswer[]> => {
    const answers =
      gathering.get(periodMs) ??
      member.clusterLoad(periodMs).finally(() => gathering.delete(periodMs))
    gathering.set(periodMs, answers)
    return answers
  }
  return {
    Report: async ({ seconds }, call) => {
      if (seconds < 0 || seconds * 1000 > LOAD_HISTORY_MS) {
        const text = `keelson: the load is known for at most ${LOAD_HISTORY_MS / 1000} seconds`
        throw new RpcError('InvalidArgument', text)
      }
      const { path } = member.load.connectionOf(call)
      await turns.next(path)
      const steps = Math.ceil(((seconds || DEFAULT_SECONDS) * 1000) / LOAD_STEP_MS)
      const answers = await gather(steps * LOAD_STEP_MS)
      await turns.next(path)
      const summary = summarizeLoad(answers, viewerOf(member, call))
      return { ...summary, header: headerOf(member, member.store.revision) }
    },

    GetLimits: async () => {
      await member.linearizable()
      return storedLimitsOf(member) ?? {}
    },

    SetLimits: async (limitsSet, call) => {
      const { problem } = decodeLoadLimits(limitsSet.json)
      if (problem !== undefined) throw new RpcError('InvalidArgument', `keelson: ${problem}`)
      // The leader of an upgraded store writes the first record when all members know it.
      const { origin = 'upgraded' } = member.storeIdentity ?? {}
      if (origin === 'upgraded' && member.auth.limits === undefined) {
        const text = 'keelson: the limits can be changed once all members are upgraded and running'
        throw new RpcError('FailedPrecondition', text)
      }
      return (await member.propose({ limitsSet }, call)).limitsSet ?? {}
    },
  }
}

function viewerOf(member: Member, call: Caller): LoadViewer {
  const seesAll = isRoot(member, call)
  return {
    maySeeUser: (user) => seesAll || user === authorOf(call).username,
    mayRead: (prefix) => seesAll || mayRead(member, call, prefix),
    countKeys: (prefix) => countKeys(member.store, spanOfPrefix(prefix), member.store.revision),
  }
}

function mayRead(member: Member, call: Caller, prefix: string): boolean {
  const { from, to = '\0' } = spanOfPrefix(prefix)
  try {
    checkReader(member, call, { key: latin1ToBytes(from || '\0'), rangeEnd: latin1ToBytes(to) })
    return true
  } catch (error) {
    if (error instanceof AuthError && error.code === 'permissionDenied') return false
    throw error
  }
}
