import { spawnSync } from 'node:child_process'
import { mkdtempSync, readFileSync, statSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import t, { test, type Test } from 'tap'
import {
  Pod,
  type Container,
  type Node,
  type Volume,
  type VolumeMount,
} from '../../../../src/kube/api/generated/core.ts'
import type { Draft } from '../../../../src/kube/api/objects/resource.ts'
import type { KubeClientDeps } from '../../../../src/kube/client/deps.ts'
import { NodeCsiManager } from '../../../../src/kube/node/csi/node-csi.ts'
import { PodConfigSources } from '../../../../src/kube/node/sources/pod-config-sources.ts'
import { removeTree } from '../../../../src/kube/node/volumes/mount-table.ts'
import { NodeVolumeManager } from '../../../../src/kube/node/volumes/node-volume-manager.ts'

const MARK = 'KEELSON_TEST_MOUNT_NAMESPACE'
const UNSHARE = ['--mount', '--net', '--propagation', 'private']
const NODE = { metadata: { name: 'n1' }, status: { allocatable: { memory: '1Gi' } } }

/** Runs the test file again in namespaces of its own, where it calls `declare`. */
export function inMountNamespace(declare: () => void): void {
  if (process.env[MARK] !== undefined) return declare()
  const loopback = ['sh', '-c', 'ip link set lo up && exec "$@"', 'sh']
  if (process.getuid?.() !== 0 || spawnSync('unshare', [...UNSHARE, ...loopback]).status !== 0) {
    return void test(
      'the volume tests that need real mounts run in their own mount namespace',
      { skip: 'needs root, unshare and ip' },
      () => {},
    )
  }
  // tap would load its coverage hooks into the child, which takes seconds.
  const plainNode = ['env', '-u', 'NODE_OPTIONS', process.execPath]
  const args = [...UNSHARE, ...loopback, ...plainNode, process.argv[1] ?? '']
  void t.spawn('unshare', args, { env: { ...process.env, [MARK]: '1' } }, 'in a mount namespace')
}

/** A directory that is unmounted and deleted after the test. Its name needs escapes. */
export function scratchDir(t: Test): string {
  const dir = mkdtempSync(join(tmpdir(), 'keelson volumes-'))
  t.teardown(() => removeTree(dir))
  return dir
}

/** The volumes of one run of an agent. */
export function startVolumes(
  t: Test,
  shared: KubeClientDeps,
  rootDir: string,
  node: object = NODE,
) {
  const ending = new AbortController()
  const stop = (): void => ending.abort()
  t.teardown(stop)
  const world = { ...shared, signal: ending.signal }
  const sources = new PodConfigSources(world)
  const place = { rootDir, node: () => node as Node }
  const csi = new NodeCsiManager(world, {
    ...place,
    nodeName: 'n1',
    builtIn: [],
    setInUse: () => {},
  })
  const volumes = new NodeVolumeManager(world, { ...place, sources, csi })
  const mountsOf = (pod: Pod) =>
    volumes.mounts(pod, pod.spec.containers[0] as Container, (text) => text)
  /** Sets a pod up, and resolves with the node's path of each mount. */
  const start = async (pod: Pod): Promise<readonly string[]> => {
    await volumes.setUp(pod)
    return (await mountsOf(pod)).map(({ hostPath = '' }) => hostPath)
  }
  return { sources, volumes, mountsOf, start, stop }
}

/** Creates a pod with the volumes `v0`, `v1` and so on. By default it mounts each. */
export function createPod(
  { client }: KubeClientDeps,
  sources: readonly Draft<Volume>[],
  { mounts, ...spec }: Draft<Pod['spec']> & { mounts?: readonly Draft<VolumeMount>[] } = {},
): Promise<Pod> {
  const volumes = sources.map((source, index) => ({ name: `v${index}`, ...source }))
  const volumeMounts = (mounts ?? volumes.map(({ name }) => ({ name }))).map((mount, index) => ({
    name: 'v0',
    mountPath: `/m${index}`,
    ...mount,
  }))
  const containers = [{ name: 'app', image: 'app:1', volumeMounts }]
  return client.create(Pod, {
    metadata: { namespace: 'default', generateName: 'p-' },
    spec: { nodeName: 'n1', automountServiceAccountToken: false, containers, volumes, ...spec },
  })
}

/** The text of a file. */
export function read(...parts: readonly string[]): string {
  return readFileSync(join(...parts), 'utf8')
}

/** `MODE USER:GROUP` of a file. */
export function accessOf(...parts: readonly string[]): string {
  const { mode, uid, gid } = statSync(join(...parts))
  return `${(mode & 0o7777).toString(8)} ${uid}:${gid}`
}
