// The kernel, its cgroups, the resolver and the clock.
import { existsSync } from 'node:fs'
import { release } from 'node:os'
import { isLoopback } from '../../../base/net/addresses.ts'
import { parseResolvConf } from '../../../kube/node/config/resolver.ts'
import { runProgram, textOrEmpty } from '../../../os/index.ts'
import { verdictsOf } from '../../../kube/health/finding.ts'
import { NOT_CHECKED, type HealthFinding } from '../../../base/health/finding.ts'

const CGROUPS = '/sys/fs/cgroup'
const MODULES_FILE = '/etc/modules-load.d/br_netfilter.conf'
/** The controllers that requests and limits need. */
const CONTROLLERS = ['cpu', 'memory']

/** What the kernel offers. */
export interface KernelFacts {
  readonly release: string
  readonly hasBridgeFilter: boolean
}

/** The mounted cgroups. */
export interface CgroupFacts {
  readonly version: 1 | 2
  readonly controllers: readonly string[]
}

/** Reads the kernel's facts. */
export function gatherKernel(): KernelFacts {
  return { release: release(), hasBridgeFilter: existsSync('/proc/sys/net/bridge') }
}

/** Only a node that is like k3s loads the module, which changes other programs' bridges too. */
export function judgeKernel({ release: version, hasBridgeFilter }: KernelFacts): HealthFinding {
  const { ok, warning } = verdictsOf('kernel')
  if (hasBridgeFilter) return ok(`The kernel is Linux ${version}, and br_netfilter is loaded.`)
  return warning(
    'NoBridgeFilter',
    `The kernel module br_netfilter is not loaded, so a pod under a network policy cannot talk to other pods on its node.`,
    `run sudo modprobe br_netfilter && echo br_netfilter | sudo tee ${MODULES_FILE}`,
  )
}

/** Reads which controllers are mounted. */
export function gatherCgroups(): CgroupFacts {
  const unified = `${CGROUPS}/cgroup.controllers`
  if (existsSync(unified)) return { version: 2, controllers: textOrEmpty(unified).split(/\s+/) }
  return { version: 1, controllers: CONTROLLERS.filter((name) => existsSync(`${CGROUPS}/${name}`)) }
}

/** Without a controller the agent cannot make any pod's cgroup. */
export function judgeCgroups({ version, controllers }: CgroupFacts): HealthFinding {
  const { ok, failure } = verdictsOf('cgroups')
  const missing = CONTROLLERS.filter((name) => !controllers.includes(name))
  if (missing.length === 0)
    return ok(`This host has cgroup v${version} with the ${CONTROLLERS.join(' and ')} controllers.`)
  const boot = missing.map((name) => `cgroup_enable=${name}`).join(' ')
  return failure(
    'CgroupControllerMissing',
    `This host's cgroup v${version} has no ${missing.join(' or ')} controller, so pods cannot start.`,
    `boot the kernel with ${boot}, or pass --no-cgroups to run pods without limits`,
  )
}

/** Judges the text of the `resolv.conf` at a path. */
export function judgeResolver(path: string, text: string): HealthFinding {
  const { ok, warning } = verdictsOf('resolver')
  const { servers } = parseResolvConf(text)
  if (servers.length === 0) {
    const message = `${path} lists no DNS server, so pods can resolve only names inside the cluster.`
    return warning(
      'NoNameServer',
      message,
      'add a nameserver line to that file, or pass another file with --resolv-conf',
    )
  }
  const stub = servers.every(isLoopback)
    ? ', a local resolver that the agent queries on behalf of its pods'
    : ''
  return ok(`Names outside the cluster are resolved by ${servers.join(', ')}${stub}.`)
}

/** What systemd knows of the clock. */
export interface ClockFacts {
  readonly isSynchronized: boolean
  /** Whether a time service is installed, without which `timedatectl set-ntp` fails. */
  readonly hasService: boolean
}

/** Undefined on a host without systemd. */
export async function gatherClock(signal: AbortSignal): Promise<ClockFacts | undefined> {
  const answer = await runProgram(['timedatectl', 'show'], { signal }).catch(() => undefined)
  if (answer === undefined) return undefined
  const lines = answer.split('\n')
  return {
    isSynchronized: lines.includes('NTPSynchronized=yes'),
    hasService: lines.includes('CanNTP=yes'),
  }
}

/** Certificates and tokens are judged by each machine's own clock. */
export function judgeClock(clock: ClockFacts | undefined): HealthFinding {
  const { ok, hint, warning } = verdictsOf('clock')
  if (clock === undefined)
    return hint(NOT_CHECKED, 'The clock was not checked, because timedatectl does not answer.')
  if (clock.isSynchronized) return ok('The clock is synchronized.')
  const message =
    "The clock is not synchronized, so other machines may refuse this machine's certificates."
  const remedy = clock.hasService
    ? 'run sudo timedatectl set-ntp true'
    : 'install a time service, such as systemd-timesyncd or chrony'
  return warning('ClockNotSynchronized', message, remedy)
}
