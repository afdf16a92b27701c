import { existsSync } from 'node:fs'
import { join, posix } from 'node:path'
import { errorText } from '../../../base/index.ts'
import { ConfigMap, Secret, Service } from '../../api/generated/core.ts'
import { isLoopback } from '../../../base/net/addresses.ts'
import type { Container, Node, Pod } from '../../api/generated/core.ts'
import { RuntimeClass } from '../../api/generated/node.ts'
import { CONFIG_SOURCE } from '../../api/objects/pods.ts'
import { allocatableOf } from '../../api/objects/requests.ts'
import type { Resource } from '../../api/objects/resource.ts'
import type { KubeComponentDeps } from '../../client/cache/informers.ts'
import type { KubeEventDraft } from '../../client/event-recorder.ts'
import { textOrEmpty } from '../../../os/index.ts'
import type * as cri from '../cri/generated/messages.ts'
import { addressFields } from '../pods/addresses.ts'
import { StartError } from '../runtime/start-error.ts'
import type { PodConfigSources } from '../sources/pod-config-sources.ts'
import type { NodeVolumeManager } from '../volumes/node-volume-manager.ts'
import { containerConfig, sandboxConfig } from './cri-configs.ts'
import { environmentOf, sourceNames, type EnvSourceKind } from './environment.ts'
import { expand, type ContainerEnvVariables } from './expansion.ts'
import { hostNetworkHostsFile, hostsFile } from './host-names.ts'
import {
  createMessageFile,
  messageAnnotations,
  terminationMessage,
  writeHostsFile,
} from './pod-files.ts'
import { parseResolvConf, podResolver, UPSTREAM_FILES, type NodeDnsConfig } from './resolver.ts'
import { ignoredFields, type NodeFeatures, type RuntimeFeatures } from './review.ts'
import { serviceVariables } from './service-links.ts'
import { idMappingOf } from './user-namespace.ts'

/** The node on which a {@link PodConfigurer} works. */
export interface PodConfigurerOptions {
  readonly volumes: Pick<NodeVolumeManager, 'mounts' | 'devices' | 'podDir'>
  readonly sources: Pick<PodConfigSources, 'get'>
  readonly node: () => Node
  readonly hostIps: readonly string[]
  /** The address of the cluster's DNS server, if there is one. */
  readonly clusterDns: string | undefined
  readonly clusterDomain: string
  /** The path of the node's `resolv.conf`. */
  readonly resolvConf: string
  /** The files that may name the servers behind a stub on loopback, if not the usual ones. */
  readonly upstreamFiles?: readonly string[] | undefined
  readonly logsDir: string
  /** Seccomp profiles are in its subdirectory `seccomp`. */
  readonly rootDir: string
  readonly cgroups: boolean
  readonly allowedSysctls?: readonly string[] | undefined
  /** The sysctls that the pod network needs in each pod. */
  readonly networkSysctls?: Readonly<Record<string, string>> | undefined
}

/** Which sandbox of a pod is meant. */
export interface SandboxConfigOptions {
  readonly attempt: number
  readonly cgroupParent?: string | undefined
  readonly runtime?: RuntimeFeatures | undefined
}

/** Which run of a container is meant. */
export interface ContainerConfigOptions {
  readonly attempt: number
  readonly image: cri.Image
  /** The sandbox's addresses. They do not count on the host's network. */
  readonly podIps: readonly string[]
  /** The runtime's id of an ephemeral container's target. */
  readonly targetId?: string | undefined
  readonly runtime?: RuntimeFeatures | undefined
  /** The ids of the images of image volumes, by the volumes' names. */
  readonly volumeImages?: ReadonlyMap<string, string> | undefined
}

const HOSTS = '/etc/hosts'

/** Turns pods into CRI's configs. It does the I/O around the pure functions of this folder. */
export class PodConfigurer {
  readonly #deps: KubeComponentDeps
  readonly #options: PodConfigurerOptions
  readonly #features: NodeFeatures

  constructor(deps: KubeComponentDeps, options: PodConfigurerOptions) {
    this.#deps = deps
    this.#options = options
    const hasSeLinux = existsSync('/sys/fs/selinux/enforce')
    this.#features = { hasCgroups: options.cgroups, hasSeLinux }
    // Started now, so that the first container does not wait for the list.
    deps.informers.of(Service)
  }

  /** Warnings about the parts of a pod that have no effect on this node. */
  review(pod: Pod, runtime: RuntimeFeatures = {}): readonly KubeEventDraft[] {
    const hasSeLinux = this.#features.hasSeLinux && runtime.hasSeLinux === true
    const features = { ...this.#features, hasSeLinux }
    return [...ignoredFields(pod, features), ...podResolver(pod, this.#dns()).events]
  }

  /** The request for a new sandbox. */
  async sandbox(
    pod: Pod,
    options: SandboxConfigOptions,
  ): Promise<{ config: cri.PodSandboxConfig; runtimeHandler: string }> {
    return { config: this.sandboxConfig(pod, options), runtimeHandler: await this.#handlerOf(pod) }
  }

  /** The config that CRI wants again with each container, also after the RuntimeClass is gone. */
  sandboxConfig(pod: Pod, options: SandboxConfigOptions): cri.PodSandboxConfig {
    const { logsDir, networkSysctls, allowedSysctls } = this.#options
    const idMapping = this.#idMapping(pod, options.runtime)
    return sandboxConfig(pod, {
      ...options,
      ...this.#dns(),
      logsDir,
      networkSysctls,
      allowedSysctls,
      idMapping,
    })
  }

  /** Prepares the files of a new run, and resolves with its config. Rejects with `StartError`. */
  async container(
    pod: Pod,
    container: Container,
    options: ContainerConfigOptions,
  ): Promise<cri.ContainerConfig> {
    const { volumes, node, rootDir } = this.#options
    try {
      const variables = await this.#environment(this.#addressed(pod, options.podIps), container)
      const idMapping = this.#idMapping(pod, options.runtime)
      const inputs = { ...options, ...this.#features, variables, idMapping, node: node() }
      const seccompDir = join(rootDir, 'seccomp')
      const config = containerConfig(pod, container, { ...inputs, seccompDir })
      const mounts = await volumes.mounts(pod, container, (text) => expand(text, variables))
      const dir = volumes.podDir(pod.metadata.uid)
      if (!mounts.some(({ containerPath }) => containerPath === HOSTS)) {
        const text = this.#hostsFile(pod, options.podIps)
        mounts.push(ownMount(HOSTS, await writeHostsFile(dir, text)))
      }
      const messageFile = await createMessageFile(dir, container.name, options.attempt)
      mounts.push(ownMount(container.terminationMessagePath, messageFile))
      const devices = container.volumeDevices && (await volumes.devices(pod, container))
      const annotations = messageAnnotations(container, messageFile)
      return {
        ...config,
        mounts: mounts.map((one) => forRuntime(one, inputs)),
        devices,
        annotations,
      }
    } catch (error) {
      if (error instanceof StartError) throw error
      throw new StartError('CreateContainerConfigError', errorText(error), { cause: error })
    }
  }

  /** What an exited container left in its message file or, by its policy, in its log. */
  terminationMessage(status: cri.ContainerStatus): Promise<string | undefined> {
    return terminationMessage(status)
  }

  /** Without the runtime's support there is none, and the pod's containers are refused. */
  #idMapping({ metadata, spec }: Pod, runtime: RuntimeFeatures = {}): cri.IDMapping | undefined {
    if (spec.hostUsers !== false || runtime.hasUserNamespaces !== true) return undefined
    return idMappingOf(this.#options.volumes.podDir(metadata.uid))
  }

  /** The file is read each time, because DHCP clients and VPNs rewrite it. */
  #dns(): NodeDnsConfig {
    const { clusterDns, clusterDomain, resolvConf, upstreamFiles = UPSTREAM_FILES } = this.#options
    const nodeResolver = parseResolvConf(textOrEmpty(resolvConf))
    const files = nodeResolver.servers.some(isLoopback) ? upstreamFiles : []
    const upstreamServers = files.flatMap((file) => parseResolvConf(textOrEmpty(file)).servers)
    return { clusterDns, clusterDomain, nodeResolver, upstreamServers }
  }

  #hostsFile(pod: Pod, podIps: readonly string[]): string {
    if (pod.spec.hostNetwork === true) return hostNetworkHostsFile(pod, textOrEmpty(HOSTS))
    return hostsFile(pod, podIps, this.#options.clusterDomain)
  }

  async #handlerOf({ spec: { runtimeClassName: name } }: Pod): Promise<string> {
    if (!name) return ''
    const { informers, client } = this.#deps
    const found =
      informers.of(RuntimeClass).cache.get(name) ?? (await client.get(RuntimeClass, { name }))
    if (found === undefined) throw new Error(`runtimeclass.node.k8s.io "${name}" not found`)
    return found.handler
  }

  /** The API's copy of a pod has no addresses yet, or those of an earlier sandbox. */
  #addressed(pod: Pod, podIps: readonly string[]): Pod {
    const { hostIps } = this.#options
    const ips = pod.spec.hostNetwork === true ? hostIps : podIps
    return { ...pod, status: { ...pod.status, ...addressFields(ips, hostIps) } }
  }

  async #environment(pod: Pod, container: Container): Promise<ContainerEnvVariables> {
    const { sources, node } = this.#options
    const dataOf = async (resource: Resource<ConfigMap | Secret>) => {
      const names = sourceNames(container, resource.kind as EnvSourceKind)
      const found = await Promise.all(names.map((name) => sources.get(resource, pod, name)))
      return new Map(found.flatMap((one) => (one ? [[one.metadata.name, one.data ?? {}]] : [])))
    }
    const [configMaps, secrets] = await Promise.all([dataOf(ConfigMap), dataOf(Secret)])
    const { cache, synced } = this.#deps.informers.of(Service)
    // A static pod must start without the API too.
    if (pod.metadata.annotations?.[CONFIG_SOURCE] !== 'file') await synced
    return environmentOf(pod, container, {
      data: { ConfigMap: configMaps, Secret: secrets },
      services: serviceVariables(pod, cache),
      allocatable: allocatableOf(node()),
    })
  }
}

/** Completes a mount. Until here the `image` of an image volume has only the volume's name. */
function forRuntime(
  mount: cri.Mount,
  {
    runtime,
    volumeImages,
    idMapping,
  }: ContainerConfigOptions & { readonly idMapping: cri.IDMapping | undefined },
): cri.Mount {
  const { image, recursiveReadOnly } = mount
  return {
    ...mount,
    ...(image && { image: { ...image, image: volumeImages?.get(image.image ?? '') } }),
    ...(recursiveReadOnly && { recursiveReadOnly: runtime?.hasRecursiveReadOnly }),
    ...(idMapping && { uidMappings: [idMapping], gidMappings: [idMapping] }),
  }
}

function ownMount(containerPath: string, hostPath: string): cri.Mount {
  return { containerPath: posix.resolve('/', containerPath), hostPath, selinuxRelabel: true }
}
