import type { ConsoleUpFaultAction, ConsoleUpMemberOrNode } from '../../console/protocol/index.ts'
import { CallError, type ConsoleUpCallHandlers } from '../../console/server/index.ts'
import type { LocalCluster, UpClusterFileMember } from '../../store/process/local-cluster/index.ts'
import { actOn } from './control/faults.ts'
import {
  isIsolated,
  UpClusterRemoteControl,
  LocalMembersError,
} from './control/up-cluster-remote-control.ts'
import { memberState } from '../../store/process/local-cluster/member-pid.ts'
import type { UpNodeView } from '../../machines/layout/node-names.ts'

const FAULTS: readonly ConsoleUpFaultAction[] = [
  'kill',
  'start',
  'pause',
  'resume',
  'isolate',
  'heal',
]
/** No event tells that another program has suspended or isolated a member. */
const SAMPLE_MS = 10_000

/** The console's calls for the members and real nodes of `keelson up`. */
export function localHandlers(
  cluster: LocalCluster,
  nodes: () => readonly UpNodeView[],
): ConsoleUpCallHandlers {
  const sleepers = new Set<() => void>()
  return {
    async *'local.parts'(_, { clock, signal }) {
      for (let last = ''; !signal.aborted;) {
        const due = Promise.withResolvers<void>()
        const wake = (): void => due.resolve()
        sleepers.add(wake)
        const timer = clock.after(SAMPLE_MS, wake)
        signal.addEventListener('abort', wake)
        try {
          const members = cluster.record('').members.map((each) => memberPart(cluster.dir, each))
          const parts = [...(await Promise.all(members)), ...nodes().map(nodePart)]
          if (JSON.stringify(parts) !== last) yield parts
          last = JSON.stringify(parts)
          await due.promise
        } finally {
          sleepers.delete(wake)
          timer.cancel()
          signal.removeEventListener('abort', wake)
        }
      }
    },
    async *'local.act'({ name, fault }) {
      const names = [...cluster.record('').members, ...nodes()].map((part) => part.name)
      if (!names.includes(name)) throw new CallError('notFound', 'there is no such member or node')
      if (!FAULTS.includes(fault)) throw new CallError('invalid', `expected ${FAULTS.join(', ')}`)
      try {
        await actOn(await UpClusterRemoteControl.open(cluster.dir), name, fault)
      } catch (error) {
        throw error instanceof LocalMembersError ? new CallError('invalid', error.message) : error
      } finally {
        for (const wake of sleepers) wake()
      }
      yield null
    },
  }
}

async function memberPart(
  dir: string,
  member: UpClusterFileMember,
): Promise<ConsoleUpMemberOrNode> {
  const state = await memberState(dir, member)
  const isCut = state === 'running' && (await isIsolated(dir, member.name))
  return { type: 'member', name: member.name, state: isCut ? 'isolated' : state }
}

function nodePart({ name, state }: UpNodeView): ConsoleUpMemberOrNode {
  return {
    type: 'node',
    name,
    state: state === 'ready' || state === 'not ready' ? 'running' : state,
  }
}
