// What the runtime says about itself.
import { readFile } from 'node:fs/promises'
import { ociArchitecture } from '../../api/images/platform.ts'
import { compareText } from '../../api/objects/resource.ts'
import type { RuntimeFeatures } from '../config/review.ts'
import type { RuntimeInfo } from '../runtime/runtime.ts'
import type { CriCall } from './calls.ts'
import { hasStatus } from './cri-client.ts'

const STATUS_MS = 10_000

/** The part of containerd's configuration that a verbose `Status` shows. */
interface CriStatusConfig {
  readonly disableCgroup?: boolean
  readonly enableCDI?: boolean
  readonly enableSelinux?: boolean
  readonly containerd?: {
    readonly defaultRuntimeName?: string
    readonly runtimes?: Record<string, { readonly options?: { readonly SystemdCgroup?: boolean } }>
  }
}

/** What the Node shows of the runtime and the machine. */
export async function readInfo(call: CriCall, hostIps: readonly string[]): Promise<RuntimeInfo> {
  const { runtimeName, runtimeVersion = '' } = await call('Version', {})
  if (runtimeName !== 'containerd') {
    throw new Error(`the container runtime is ${runtimeName}, but the agent needs containerd`)
  }
  const { features, runtimeHandlers = [] } = await call('Status', {})
  const handlers = runtimeHandlers
    .map(({ name = '', features: own }) => ({
      name,
      features: {
        recursiveReadOnlyMounts: own?.recursiveReadOnlyMounts === true,
        userNamespaces: own?.userNamespaces === true,
      },
    }))
    .toSorted((a, b) => compareText(a.name, b.name))
  const release = await readFile('/etc/os-release', 'utf8').catch(() => '')
  return {
    version: `${runtimeName}://${runtimeVersion.replace(/^v/, '')}`,
    osImage: /^PRETTY_NAME="?([^"\n]*)/m.exec(release)?.[1] ?? 'Linux',
    architecture: ociArchitecture(),
    labels: {},
    hostIps,
    declared: {
      features: features && {
        supplementalGroupsPolicy: features.supplementalGroupsPolicy === true,
      },
      runtimeHandlers: handlers.length > 0 ? handlers : undefined,
    },
  }
}

/** What the runtime can do beyond containerd 1.6. */
export async function readFeatures(call: CriCall): Promise<RuntimeFeatures> {
  const { runtimeVersion = '' } = await call('Version', {})
  const { info, features, runtimeHandlers } = await call('Status', { verbose: true })
  const [major = 0, minor = 0] = runtimeVersion.match(/\d+/g)?.map(Number) ?? []
  const { enableCDI, enableSelinux } = JSON.parse(info?.['config'] ?? '{}') as CriStatusConfig
  const usual = runtimeHandlers?.find(({ name }) => !name)?.features
  return {
    hasCdi: enableCDI ?? major >= 2,
    hasImageVolumes: major > 2 || (major === 2 && minor >= 1),
    hasRecursiveReadOnly: usual?.recursiveReadOnlyMounts,
    hasSeLinux: enableSelinux,
    hasStrictGroups: features?.supplementalGroupsPolicy,
    hasUserNamespaces: usual?.userNamespaces,
  }
}

/** How the runtime manages cgroups. Before 2.0, containerd shows it only in its configuration. */
export async function readCgroupDriver(call: CriCall): Promise<'cgroupfs' | 'systemd' | 'none'> {
  const { info } = await call('Status', { verbose: true })
  const { disableCgroup, containerd } = JSON.parse(info?.['config'] ?? '{}') as CriStatusConfig
  if (disableCgroup === true) return 'none'
  const declared = await call('RuntimeConfig', {}).catch((error: unknown) => {
    if (!hasStatus(error, 'Unimplemented')) throw error
  })
  const runtime = containerd?.runtimes?.[containerd.defaultRuntimeName ?? '']
  const isSystemd = declared?.linux
    ? declared.linux.cgroupDriver === 'SYSTEMD'
    : runtime?.options?.SystemdCgroup === true
  return isSystemd ? 'systemd' : 'cgroupfs'
}

/** Why the runtime cannot run pods, in the kubelet's words. Undefined if it can. */
export async function readProblem(call: CriCall): Promise<string | undefined> {
  const { status } = await call('Status', {}, { timeoutMs: STATUS_MS })
  const failed = status?.conditions?.find(({ type, status: holds }) => {
    return holds !== true && (type === 'RuntimeReady' || type === 'NetworkReady')
  })
  if (failed === undefined) return undefined
  const { type, reason = '', message = '' } = failed
  const what = type === 'NetworkReady' ? 'container runtime network' : 'container runtime'
  return `${what} not ready: ${type}=false reason:${reason} message:${message}`
}
