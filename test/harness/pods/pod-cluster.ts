import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { loadArchive } from '../../../src/kube/addons/images/load-archive.ts'
import { ensurePauseImage } from '../../../src/kube/addons/images/pause.ts'
import { ImageStore } from '../../../src/kube/addons/images/image-store.ts'
import { Node } from '../../../src/kube/api/generated/core.ts'
import { isTrue } from '../../../src/kube/api/objects/conditions.ts'
import { connectTo, type Connection } from '../control-plane/connection.ts'
import { watchUntil } from '../control-plane/watch-until.ts'
import type { Contender } from '../store/contender.ts'
import { assemble } from './assembled.ts'
import { launchUp } from './keelson-up.ts'
import type { Launched } from './launched.ts'
import {
  writeLocalImage,
  type HostBuiltTestImage,
} from '../../../src/verify/workloads/local-image.ts'

/** Whose parts a cluster with real nodes is made of. With only Keelson's, it is `keelson up`. */
export interface PodClusterSpec {
  /** With a store: Kubernetes' control plane over it. Without: Keelson's. */
  readonly upstreamApiOn?: Contender | undefined
  /** `upstream` is kubelet and kube-proxy. */
  readonly agents: 'keelson' | 'upstream'
  readonly nodes: number
  readonly images: readonly HostBuiltTestImage[]
  /** Runs CoreDNS on upstream's nodes. */
  readonly hasCoreDns?: boolean
  /** The CIDR of cluster IPs. */
  readonly serviceRange?: string
  /** More flags of `keelson up`. */
  readonly upFlags?: readonly string[]
  /** More flags of the API server, if the cluster is not `keelson up`. */
  readonly apiServerFlags?: readonly string[]
}

/** A temporary cluster with real nodes and no way out. */
export interface PodCluster extends Launched, Connection {
  readonly dir: string
  /** When its first process started, by `performance.now`. The images were in its registry then. */
  readonly startedAt: number
}

/** Resolves when all nodes are ready. */
export async function startPodCluster(spec: PodClusterSpec): Promise<PodCluster> {
  const dir = mkdtempSync(join(tmpdir(), 'keelson-pods-'))
  const ending = new AbortController()
  let launched: Launched | undefined
  const stop = async (): Promise<void> => {
    ending.abort()
    await launched?.stop()
    rmSync(dir, { recursive: true, force: true })
  }
  try {
    const store = await fillRegistry(dir, spec.images)
    const rangeFlags = spec.serviceRange ? [`--service-cluster-ip-range=${spec.serviceRange}`] : []
    const startedAt = performance.now()
    const isUp = spec.upstreamApiOn === undefined && spec.agents === 'keelson'
    launched = isUp
      ? await launchUp(dir, spec.nodes, [...(spec.upFlags ?? []), ...rangeFlags])
      : await assemble(dir, store, {
          ...spec,
          apiServerFlags: [...(spec.apiServerFlags ?? []), ...rangeFlags],
        })
    const connection = await connectTo(launched.kubeconfig, 'pods', ending.signal)
    const { cache } = connection.world.informers.of(Node)
    const isOpen = (node: Node): boolean =>
      isTrue(node.status.conditions, 'Ready') && !node.spec.taints
    await watchUntil(
      connection.world,
      Node,
      () => cache.list().filter(isOpen).length === spec.nodes,
    )
    return { ...launched, ...connection, dir, startedAt, stop }
  } catch (error) {
    await stop()
    throw error
  }
}

async function fillRegistry(
  dir: string,
  images: readonly HostBuiltTestImage[],
): Promise<ImageStore> {
  const store = await ImageStore.open(join(dir, 'registry'))
  const archive = join(dir, 'image.tar')
  for (const image of images) {
    await writeLocalImage(archive, image)
    await loadArchive(store, archive)
  }
  await ensurePauseImage(store)
  return store
}
