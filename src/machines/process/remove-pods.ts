// Ends a node's pods without an API server, and removes their cgroups.
import { existsSync } from 'node:fs'
import { readdir } from 'node:fs/promises'
import { join } from 'node:path'
import { SILENT_LOG, sleep } from '../../base/index.ts'
import { thawLeftPods } from '../../kube/addons/local-volumes/built-in.ts'
import { FENCE_NAME } from '../../kube/addons/local-volumes/fence/guard-files.ts'
import { CriClient } from '../../kube/node/cri/cri-client.ts'
import { despiteDamagedResults } from '../../kube/node/cri/cni-results.ts'
import { OWNED } from '../../kube/node/cri/labels.ts'
import { removePodLogs } from '../../kube/node/cri/logs.ts'
import { ifExists, realClock, runProgram } from '../../os/index.ts'
import {
  awaitContainerd,
  isAnswering,
  keepContainerd,
  OWN_SOCKET,
  snapshotterIn,
} from '../containerd/own-containerd.ts'
import { removalScript } from '../../os/isolation/cgroups.ts'
import type { MachineNodeRecord } from '../layout/machine-dir.ts'
import { systemctl } from '../layout/systemctl.ts'

const CGROUPS = '/sys/fs/cgroup'
const START_MS = 120_000
/** As long as `docker stop` waits. */
const GRACE_S = 10
const POLL_MS = 50

/** Removes the pods through containerd, whose CNI plugins then release addresses and ports. */
export async function removePods(
  node: MachineNodeRecord,
  ownContainerd: string | undefined,
  tell: (progress: string) => void,
): Promise<void> {
  await thawLeftPods(realClock, node.rootDir)
  if (ownContainerd === undefined) {
    if (await isAnswering(node.runtimeEndpoint)) return removeThrough(node)
    throw new Error(`containerd does not answer at ${node.runtimeEndpoint}; start it first`)
  }
  // Without a configuration it has never run.
  if (snapshotterIn(ownContainerd) === undefined) return
  await withOwnContainerd(ownContainerd, tell, () => removeThrough(node))
}

/** Runs the containerd of a machine that is stopped, for as long as `work` takes. */
export async function withOwnContainerd(
  dir: string,
  tell: (progress: string) => void,
  work: () => Promise<void>,
): Promise<void> {
  // That of a machine which has just been stopped may still be ending.
  await untilSilent(OWN_SOCKET)
  const stopping = new AbortController()
  const timer = realClock.after(START_MS, () =>
    stopping.abort(new Error('containerd does not start')),
  )
  const log = { ...SILENT_LOG, error: tell }
  const running = keepContainerd(dir, {}, { log, signal: stopping.signal }, 'fatal')
  try {
    await awaitContainerd(stopping.signal)
    timer.cancel()
    await work()
  } finally {
    timer.cancel()
    stopping.abort()
    await running
  }
  await untilSilent(OWN_SOCKET)
}

/** Removes the cgroups of the pods and the fence. The kernel keeps any that still has a process. */
export async function removeCgroups(): Promise<void> {
  const hierarchies = ['', ...((await ifExists(readdir(CGROUPS))) ?? [])]
  const named = (name: string): string[] =>
    hierarchies.map((one) => join(CGROUPS, one, name)).filter(existsSync)
  const slices = named('kubepods.slice')
  if (slices.length > 0) await systemctl('stop', 'kubepods.slice').catch(() => undefined)
  const folders = [...slices, ...named('kubepods'), ...named(FENCE_NAME)]
  await runProgram(['sh', '-c', removalScript(folders)])
}

async function removeThrough({ runtimeEndpoint, podLogsDir }: MachineNodeRecord): Promise<void> {
  const cri = new CriClient(runtimeEndpoint)
  const filter = { labelSelector: OWNED }
  try {
    const { containers = [] } = await cri.call('ListContainers', { filter })
    const stops = containers.map(({ id: containerId }) => {
      return cri.call('StopContainer', { containerId, timeout: GRACE_S })
    })
    // Stopping the sandbox kills what is left.
    await Promise.allSettled(stops)
    const { items = [] } = await cri.call('ListPodSandbox', { filter })
    for (const { id: podSandboxId = '', metadata } of items) {
      await despiteDamagedResults(podSandboxId, () => cri.call('StopPodSandbox', { podSandboxId }))
      await removePodLogs(podLogsDir, metadata?.uid ?? '')
      await cri.call('RemovePodSandbox', { podSandboxId })
    }
  } finally {
    cri.close()
  }
}

async function untilSilent(socket: string): Promise<void> {
  for (const end = realClock.now() + START_MS; await isAnswering(socket);) {
    if (realClock.now() > end) throw new Error(`another process still runs containerd at ${socket}`)
    await sleep(realClock, POLL_MS)
  }
}
