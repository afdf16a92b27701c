// Stops the old service with its pods, and starts it again. Each step can be repeated.
import { existsSync } from 'node:fs'
import { mkdir, mkdtemp, readdir, rm, rmdir, symlink, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { delimiter, dirname, join } from 'node:path'
import { errorText, parseRecord, printable, sleep, unlessThrown } from '../../base/index.ts'
import { partOf, textIn } from '../../kube/api/json.ts'
import { CRI_NAMESPACE, CriClient } from '../../kube/node/cri/cri-client.ts'
import { despiteDamagedResults } from '../../kube/node/cri/cni-results.ts'
import { POD_UID } from '../../kube/node/cri/labels.ts'
import { unmountAll } from '../../kube/node/volumes/mount-table.ts'
import { KUBELET_DIR } from '../../kube/node/volumes/paths.ts'
import {
  findProgram,
  ifExists,
  readMountTable,
  realClock,
  runProgram,
  textOrEmpty,
} from '../../os/index.ts'
import type { JsonObject } from '../../proto/index.ts'
import { isAnswering } from '../containerd/own-containerd.ts'
import { systemctl } from '../layout/systemctl.ts'
import { UNIT_FILE } from '../layout/unit.ts'
import { removeCgroups } from '../process/remove-pods.ts'
import { CONTROL_PLANE } from './objects/components.ts'
import type { TakeoverSourceMachine } from './old-machine.ts'

const GRACE_S = 30
const POLL_MS = 50
/** A mount of a CSI driver, below the folder of the pod with this uid. */
const CSI_MOUNT = /\/pods\/([\w-]+)\/volumes\/kubernetes\.io~csi\//

/** A running container, and how it wants to be stopped. */
interface TakeoverSourceContainer {
  readonly id: string
  readonly podUid: string
  readonly graceSeconds: number
  readonly signal: string
  readonly isOfControlPlane: boolean
}

/**
 * Resolves when the service cannot start again, no container runs, and all is on disk. `between`
 * runs when the control plane and its store have ended, while the other pods still work.
 */
export async function stopOldService(
  old: TakeoverSourceMachine,
  between: () => Promise<void> = async () => {},
): Promise<void> {
  const { unit, runtimeSocket: socket, killall } = old
  // k3s's containerd ends with it, and only containerd knows the containers' stop signals.
  const known = await runningContainers(socket).catch(() => [])
  await blockUnit(unit)
  await systemctl('disable', '--now', unit)
  const hasRuntime = await isAnswering(socket)
  const containers = hasRuntime ? await runningContainers(socket) : await orphansOf(socket, known)
  const stop = async (some: readonly TakeoverSourceContainer[]): Promise<void> => {
    await Promise.all(some.map((one) => (hasRuntime ? stopByCri : stopBySignal)(socket, one)))
  }
  await stop(containers.filter(({ isOfControlPlane }) => isOfControlPlane))
  await between()
  // A driver's own pods must outlive its mounts.
  const withDriver = readMountTable().flatMap(({ point }) => CSI_MOUNT.exec(point)?.[1] ?? [])
  if (withDriver.length > 0) {
    await stop(containers.filter(({ podUid }) => withDriver.includes(podUid)))
    await unmountKubeletDir()
  }
  await stop(containers)
  if (hasRuntime) await stopSandboxes(socket)
  await unmountKubeletDir()
  if (killall !== undefined) await runKillall(killall, old.dataDir)
  await removeCgroups()
  await runProgram(['sync'])
}

/**
 * The script would also withdraw the routes that the host's Tailscale advertises, whoever has set
 * them. Its exit status is merely that of its last command, and the pods have ended already.
 */
async function runKillall(script: string, dataDir: string | undefined): Promise<void> {
  const dir = await mkdtemp(join(tmpdir(), 'keelson-killall-'))
  await symlink(findProgram('true') ?? '/bin/true', join(dir, 'tailscale'))
  const PATH = `${dir}${delimiter}${process.env['PATH']}`
  const env = { ...process.env, PATH, K3S_DATA_DIR: dataDir }
  await runProgram([script], { env }).catch((error: unknown) => {
    console.error(printable(`warning: ${errorText(error).split('\n').at(-1)}`))
  })
  await rm(dir, { recursive: true })
}

/** Does not wait for the service, since an agent of k3s is ready only when its server is. */
export async function startOldService({ unit }: TakeoverSourceMachine): Promise<void> {
  await unblockUnit(unit)
  await systemctl('enable', unit)
  await runProgram(['sync', '-f', dirname(UNIT_FILE)])
  await systemctl('start', '--no-block', unit)
}

/** Whether {@link stopOldService} has begun. */
export function isBlocked({ unit }: TakeoverSourceMachine): boolean {
  return existsSync(blockOf(unit))
}

function blockOf(unit: string): string {
  return join(dirname(UNIT_FILE), `${unit}.d`, 'keelson-takeover.conf')
}

/** An upgrade of the old package would enable and start a service that is merely disabled. */
async function blockUnit(unit: string): Promise<void> {
  const file = blockOf(unit)
  const note = '# Keelson has taken this machine over. "keelson takeover back" removes this file.'
  await mkdir(dirname(file), { recursive: true })
  await writeFile(file, `${note}\n[Unit]\nConditionPathExists=!${file}\n`, { flush: true })
  await systemctl('daemon-reload')
}

/** Lets the old service start again. It stays disabled. */
export async function unblockUnit(unit: string): Promise<void> {
  await rm(blockOf(unit), { force: true })
  await rmdir(dirname(blockOf(unit))).catch(() => undefined)
  await systemctl('daemon-reload')
}

async function runningContainers(socket: string): Promise<readonly TakeoverSourceContainer[]> {
  const cri = new CriClient(socket)
  try {
    const filter = { state: { state: 'CONTAINER_RUNNING' } } as const
    const { containers = [] } = await cri.call('ListContainers', { filter })
    return await Promise.all(
      containers.map(async ({ id = '', imageRef, labels = {}, annotations = {} }) => {
        const { info } = await cri.call('ImageStatus', {
          image: { image: imageRef },
          verbose: true,
        })
        const image = partOf((parseRecord(info?.['info'] ?? '') ?? {}) as JsonObject, 'imageSpec')
        const name = labels['io.kubernetes.container.name'] ?? ''
        const isOfControlPlane =
          labels['io.kubernetes.pod.namespace'] === 'kube-system' && CONTROL_PLANE.includes(name)
        // kube-apiserver would wait a minute for its watches. What it has acknowledged is in etcd.
        const isStateless = isOfControlPlane && name !== 'etcd'
        const grace = Number(annotations['io.kubernetes.pod.terminationGracePeriod'] ?? GRACE_S)
        return {
          id,
          podUid: labels[POD_UID] ?? '',
          isOfControlPlane,
          graceSeconds: isStateless ? 0 : grace,
          signal: textIn(partOf(image, 'config'), 'StopSignal') || 'SIGTERM',
        }
      }),
    )
  } finally {
    cri.close()
  }
}

async function stopByCri(
  socket: string,
  { id, graceSeconds }: TakeoverSourceContainer,
): Promise<void> {
  const cri = new CriClient(socket)
  const options = { timeoutMs: (graceSeconds + 120) * 1000 }
  await cri
    .call('StopContainer', { containerId: id, timeout: graceSeconds }, options)
    .finally(() => cri.close())
}

/** The CNI plugins then release the pods' addresses and ports. */
async function stopSandboxes(socket: string): Promise<void> {
  const cri = new CriClient(socket)
  try {
    const { items = [] } = await cri.call('ListPodSandbox', {})
    await Promise.all(
      items.map(({ id: podSandboxId = '' }) =>
        despiteDamagedResults(podSandboxId, () => cri.call('StopPodSandbox', { podSandboxId })),
      ),
    )
  } finally {
    cri.close()
  }
}

/** Where containerd keeps the bundle of each container, with the pid of its first process. */
function bundlesOf(socket: string): string {
  return join(dirname(socket), 'io.containerd.runtime.v2.task', CRI_NAMESPACE)
}

/** The containers that outlive a containerd. One that began after `known` gets the defaults. */
async function orphansOf(
  socket: string,
  known: readonly TakeoverSourceContainer[],
): Promise<readonly TakeoverSourceContainer[]> {
  const ids = (await ifExists(readdir(bundlesOf(socket)))) ?? []
  return ids.flatMap((id) => {
    const spec = parseRecord(textOrEmpty(join(bundlesOf(socket), id, 'config.json'))) ?? {}
    const annotations = partOf(spec as JsonObject, 'annotations')
    if (annotations['io.kubernetes.cri.container-type'] !== 'container') return []
    const podUid = textIn(annotations, 'io.kubernetes.cri.sandbox-uid')
    const usual = { id, podUid, graceSeconds: GRACE_S, signal: 'SIGTERM', isOfControlPlane: false }
    return known.find((one) => one.id === id) ?? usual
  })
}

async function stopBySignal(socket: string, container: TakeoverSourceContainer): Promise<void> {
  const { id, graceSeconds, signal } = container
  const pid = Number(textOrEmpty(join(bundlesOf(socket), id, 'init.pid')))
  // Another process may have got the pid of a container that has ended.
  const runs = (): boolean =>
    pid > 1 && unlessThrown(() => textOrEmpty(`/proc/${pid}/cgroup`))?.includes(id) === true
  const send = (name: string): unknown => {
    const word = name.startsWith('SIG') ? name : `SIG${name}`
    return runs() && unlessThrown(() => process.kill(pid, Number(name) || word))
  }
  send(signal)
  for (const end = realClock.now() + graceSeconds * 1000; runs(); await sleep(realClock, POLL_MS)) {
    if (realClock.now() >= end) send('SIGKILL')
    if (realClock.now() > end + GRACE_S * 1000) throw new Error(`the process ${pid} does not end`)
  }
}

async function unmountKubeletDir(): Promise<void> {
  for (const name of ['pods', 'plugins']) {
    if (existsSync(join(KUBELET_DIR, name))) await unmountAll(join(KUBELET_DIR, name))
  }
}
