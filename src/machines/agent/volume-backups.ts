import { join } from 'node:path'
import { VolumeBackupJobs } from '../../kube/addons/local-volumes/backups/volume-backup-jobs.ts'
import type { VolumeBackupJobRequest } from '../../kube/addons/local-volumes/backups/orders.ts'
import { LOCAL_DRIVER, type VolumePoolFlags } from '../../kube/addons/local-volumes/names.ts'
import { sharedStorage } from '../../kube/addons/local-volumes/storage.ts'
import type { Pod } from '../../kube/api/generated/core.ts'
import type { KubeClientDeps } from '../../kube/client/deps.ts'
import type { CriRuntime } from '../../kube/node/cri/cri-runtime.ts'
import { readMessage } from '../../kube/node/csi/relay.ts'
import type { ContainerRun } from '../../kube/node/runtime/runtime.ts'
import { HttpError } from '../../kube/node/streams/agent-api.ts'
import type { AgentApiOptions } from '../../kube/node/streams/server.ts'

/** The parts of an agent that its backups use. */
export interface AgentBackupDeps {
  readonly deps: KubeClientDeps
  readonly nodeName: string
  readonly rootDir: string
  readonly flags: VolumePoolFlags
  readonly runtime: CriRuntime
  readonly pods: () => readonly Pod[]
}

/** The handlers of `/volume-backups`. */
export async function volumeBackups(
  parts: AgentBackupDeps,
): Promise<Required<Pick<AgentApiOptions, 'volumeBackups' | 'backupRelay'>>> {
  const { deps, nodeName, rootDir, flags, runtime, pods } = parts
  const dir = join(rootDir, 'plugins', LOCAL_DRIVER)
  const runOf = async (podUid: string, container: string): Promise<ContainerRun | undefined> => {
    const { runs } = await runtime.podState(podUid)
    return runs.find(({ name, state }) => name === container && state === 'running')
  }
  const jobs = new VolumeBackupJobs({
    storage: await sharedStorage({ nodeName, dir, deps, flags }),
    signal: deps.signal,
    pods,
    isRunning: async (podUid, container) => (await runOf(podUid, container)) !== undefined,
    async runHook(podUid, { container, command, timeoutMs }, signal) {
      const run = await runOf(podUid, container)
      if (run === undefined) return `the container ${container} is not running`
      return runtime.runHook(run.id, { exec: { command } }, timeoutMs, signal)
    },
  })
  return {
    backupRelay: async (job, socket) => jobs.relay.offer(job, socket),
    volumeBackups: async (request) => {
      const order = (await readMessage(request)) as VolumeBackupJobRequest
      const hasWork =
        order.type === 'save' ? Array.isArray(order.volumes) : order.type === 'restore'
      if (hasWork && typeof order.id === 'string') return jobs.answer(order)
      throw new HttpError(400, 'the body is not a valid request to save or restore volumes')
    },
  }
}
