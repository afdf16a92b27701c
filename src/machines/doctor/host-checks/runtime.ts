// The host's own containerd, for a node that is told to use it.
import { join, resolve } from 'node:path'
import { errorText, sleep } from '../../../base/index.ts'
import { CriClient, hasStatus } from '../../../kube/node/cri/cri-client.ts'
import { findProgram, realClock } from '../../../os/index.ts'
import { verdictsOf } from '../../../kube/health/finding.ts'
import type { HealthFinding } from '../../../base/health/finding.ts'

const TIMEOUT_MS = 10_000
const RETRY_MS = 100
const RESTART = 'in /etc/containerd/config.toml, and restart containerd'

/** What the runtime has answered. */
export type ContainerRuntimeFacts =
  | { readonly state: 'down'; readonly error: string }
  | { readonly state: 'without CRI' }
  | {
      readonly state: 'up'
      readonly version: string
      /** Where it reads the CNI configuration, and where it looks for plugins, if it says so. */
      readonly confDir: string | undefined
      readonly binDirs: readonly string[]
      readonly findsPlugins: boolean
    }

/** The part of containerd's configuration that a verbose `Status` shows. `binDirs` is from 2.1. */
interface ContainerdStatusConfig {
  readonly cni?: { binDir?: string; binDirs?: string[] | null; confDir?: string }
}

/** Where the agent's network has its files. */
export interface CniDirs {
  readonly confDir: string
  readonly pluginDir: string | undefined
}

const { ok, failure } = verdictsOf('runtime')

/** Asks the runtime at a socket. One that has just been started gets some seconds to answer. */
export async function gatherRuntime(endpoint: string): Promise<ContainerRuntimeFacts> {
  for (const deadline = realClock.now() + TIMEOUT_MS; ; await sleep(realClock, RETRY_MS)) {
    const facts = await askRuntime(endpoint)
    if (facts.state !== 'down' || realClock.now() > deadline) return facts
  }
}

async function askRuntime(endpoint: string): Promise<ContainerRuntimeFacts> {
  const cri = new CriClient(endpoint)
  try {
    const options = { timeoutMs: TIMEOUT_MS }
    const { runtimeName, runtimeVersion } = await cri.call('Version', {}, options)
    const { info } = await cri.call('Status', { verbose: true }, options)
    const { cni = {} } = JSON.parse(info?.['config'] ?? '{}') as ContainerdStatusConfig
    const binDirs = cni.binDir ? [cni.binDir] : (cni.binDirs ?? [])
    const findsPlugins = binDirs.some((dir) => findProgram(join(dir, 'bridge')))
    const version = `${runtimeName} ${runtimeVersion}`
    return { state: 'up', version, confDir: cni.confDir, binDirs, findsPlugins }
  } catch (error) {
    if (hasStatus(error, 'Unimplemented')) return { state: 'without CRI' }
    return { state: 'down', error: errorText(error) }
  } finally {
    cri.close()
  }
}

/** `network` is undefined if an add-on provides the pod network. */
export function judgeRuntime(
  endpoint: string,
  facts: ContainerRuntimeFacts,
  network: CniDirs | undefined,
): HealthFinding[] {
  if (facts.state === 'down') {
    return [
      failure(
        'RuntimeSilent',
        `The container runtime at ${endpoint} does not answer: ${facts.error}`,
        'run sudo systemctl start containerd',
      ),
    ]
  }
  if (facts.state === 'without CRI') {
    const message = `The containerd at ${endpoint} does not serve CRI. Docker's package disables CRI by default.`
    return [failure('RuntimeWithoutCri', message, `remove "cri" from disabled_plugins ${RESTART}`)]
  }
  const { version, confDir, binDirs, findsPlugins } = facts
  const findings: HealthFinding[] = []
  if (network !== undefined && binDirs.length > 0 && !findsPlugins) {
    const message = `containerd looks for the CNI plugins in ${binDirs.join(', ')}, but they are not installed there.`
    findings.push(
      failure(
        'CniPluginsElsewhere',
        message,
        `set bin_dir to ${network.pluginDir ?? 'their folder'} ${RESTART}`,
      ),
    )
  }
  if (network !== undefined && confDir && resolve(confDir) !== resolve(network.confDir)) {
    const message = `containerd reads the CNI configuration in ${confDir}, but the agent writes it to ${network.confDir}.`
    findings.push(failure('CniConfigElsewhere', message, `pass --cni-conf-dir ${confDir}`))
  }
  return findings.length > 0 ? findings : [ok(`The container runtime ${version} serves CRI.`)]
}
