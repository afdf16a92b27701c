import { existsSync, readFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import { backoffMs, errorText, type BackoffDelays, type Timer } from '../../../base/index.ts'
import { ClusterTrustBundle } from '../../api/generated/certificates.ts'
import {
  ConfigMap,
  Secret,
  type Node,
  type Pod,
  type ProjectedVolumeSource,
} from '../../api/generated/core.ts'
import { allocatableOf } from '../../api/objects/requests.ts'
import type { KubeObject, Resource } from '../../api/objects/resource.ts'
import type { PodConfigSources } from '../sources/pod-config-sources.ts'
import { hasContent, writeContent } from './atomic-writer.ts'
import { contentOf, type ProjectedVolumeFiles } from './content.ts'
import { makeDirectory } from './ownership.ts'
import { PodCertificateRenewer } from './pod-certificate.ts'
import { ProjectedToken, type ProjectedTokenDeps } from './token.ts'

/** What the volumes of one pod need. The signal aborts when they are torn down. */
export interface ProjectedFilesVolumeDeps extends ProjectedTokenDeps {
  readonly sources: PodConfigSources
  readonly node: () => Node
  /** The newest version of the pod. */
  readonly pod: () => Pod
}

const WRITE_RETRY: BackoffDelays = { firstMs: 1000, maxMs: 60_000 }

/** A configMap, secret, downwardAPI or projected volume, whose files follow their sources. */
export class ProjectedFilesVolume {
  readonly #deps: ProjectedFilesVolumeDeps
  readonly #dir: string
  readonly #spec: ProjectedVolumeSource
  readonly #tokens = new Map<string, ProjectedToken>()
  readonly #certificates: PodCertificateRenewer[] = []
  #running: Promise<unknown> = Promise.resolve()
  /** The write that waits for the running one. All who ask in the meantime share it. */
  #queued: Promise<void> | undefined
  #retry: Timer | undefined
  #failures = 0

  constructor(deps: ProjectedFilesVolumeDeps, dir: string, spec: ProjectedVolumeSource) {
    this.#deps = deps
    this.#dir = dir
    this.#spec = spec
    deps.signal.addEventListener('abort', () => this.#retry?.cancel())
    const adopt = (path: string): string | undefined =>
      existsSync(join(dir, path)) ? readFileSync(join(dir, path), 'utf8') : undefined
    const onChange = (): void => deps.sources.announce(deps.pod().metadata.uid)
    for (const { podCertificate: source } of spec.sources ?? []) {
      if (source === undefined) continue
      const options = { pod: deps.pod(), node: deps.node, source, adopt, onChange }
      this.#certificates.push(new PodCertificateRenewer(deps, options))
    }
    for (const { serviceAccountToken: source } of spec.sources ?? []) {
      if (source === undefined) continue
      const adopted = adopt(source.path)
      const options = { pod: deps.pod(), source, adopted, onRenewed: () => this.refresh() }
      this.#tokens.set(source.path, new ProjectedToken(deps, options))
    }
  }

  /** Resolves when the volume has files. Those of an earlier agent count. */
  async setUp(): Promise<void> {
    if (hasContent(this.#dir)) this.refresh()
    else await this.#enqueue()
  }

  /** Brings the files up to date. They stay as they are if a source is gone. */
  refresh(): void {
    const { log, signal, pod } = this.#deps
    this.#enqueue().catch((error: unknown) => {
      if (signal.aborted || !hasContent(this.#dir)) return
      const { namespace, name } = pod().metadata
      const fields = { namespace, name, volume: basename(this.#dir), error: errorText(error) }
      log.warn('cannot update a volume; it keeps its files', fields)
    })
  }

  #enqueue(): Promise<void> {
    if (this.#queued !== undefined) return this.#queued
    const write = this.#running.then(async () => {
      this.#queued = undefined
      this.#write(await this.#read())
    })
    this.#queued = write
    this.#running = write.catch(() => undefined)
    return write
  }

  async #read(): Promise<ProjectedVolumeFiles> {
    const { pod, node, signal } = this.#deps
    signal.throwIfAborted()
    const sources = this.#spec.sources ?? []
    const reads = [
      this.#objects(
        ConfigMap,
        sources.map(({ configMap }) => configMap),
      ),
      this.#objects(
        Secret,
        sources.map(({ secret }) => secret),
      ),
      settledMap(
        [...this.#tokens].map(async ([path, token]) => [path, await token.get()] as const),
      ),
      this.#trustBundles(),
      Promise.all(this.#certificates.map((certificate) => certificate.get())),
    ] as const
    // A token request must not outlast this read, or the next one would repeat it.
    await Promise.allSettled(reads)
    const [configMaps, secrets, tokens, trustBundles, issued] = await Promise.all(reads)
    const credentials = new Map(issued.flatMap((files) => [...files]))
    const allocatable = allocatableOf(node())
    return contentOf(this.#spec, {
      pod: pod(),
      allocatable,
      configMaps,
      secrets,
      tokens,
      trustBundles,
      credentials,
    })
  }

  async #trustBundles(): Promise<readonly ClusterTrustBundle[]> {
    const { sources, pod } = this.#deps
    const isNeeded = this.#spec.sources?.some((source) => source.clusterTrustBundle !== undefined)
    return isNeeded === true ? sources.list(ClusterTrustBundle, pod()) : []
  }

  #objects<Type extends KubeObject>(
    resource: Resource<Type>,
    references: readonly ({ readonly name?: string | undefined } | undefined)[],
  ): Promise<ReadonlyMap<string, Type | undefined>> {
    const { sources, pod } = this.#deps
    const names = references.flatMap((reference) => reference?.name ?? [])
    return settledMap(
      names.map(async (name) => [name, await sources.get(resource, pod(), name)] as const),
    )
  }

  #write(content: ProjectedVolumeFiles): void {
    const { clock, random, signal, pod } = this.#deps
    signal.throwIfAborted()
    this.#retry?.cancel()
    const time = new Date(clock.wallTime()).toISOString().slice(0, 19).replace(/\D/g, '_')
    try {
      const group = pod().spec.securityContext?.fsGroup
      if (!hasContent(this.#dir)) makeDirectory(this.#dir, 0o777, group)
      writeContent(this.#dir, content, `${time}.${Math.floor(random.next() * 1e9)}`, group)
      this.#failures = 0
    } catch (error) {
      // No watch tells when a full tmpfs has room again.
      const waitMs = backoffMs(WRITE_RETRY, ++this.#failures, random)
      this.#retry = clock.after(waitMs, () => this.refresh())
      throw error
    }
  }
}

/** Like `Promise.all`, but it rejects only when all entries have settled. */
async function settledMap<Value>(
  entries: readonly Promise<readonly [string, Value]>[],
): Promise<ReadonlyMap<string, Value>> {
  await Promise.allSettled(entries)
  return new Map(await Promise.all(entries))
}
