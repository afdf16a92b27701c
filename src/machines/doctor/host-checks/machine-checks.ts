import { findCniPlugins } from '../../../kube/network/pod-network/plugins.ts'
import { runProgram, textOrEmpty } from '../../../os/index.ts'
import { PORTS } from '../../layout/machine.ts'
import { likenessOf } from '../../../kube/control-plane/like-k3s/index.ts'
import type { NodeSettings } from '../../../kube/settings/node.ts'
import { gatherConntrack, judgeConntrack } from './conntrack.ts'
import { gatherDisk, judgeDisk } from './disk.ts'
import {
  gatherFirewall,
  judgeFirewall,
  judgeSavedRules,
  SAVED_RULES,
  type FirewallPort,
} from './firewall.ts'
import { gatherPorts, judgePorts, NO_ADDRESS } from './ports.ts'
import { gatherPrograms, judgePrograms, judgeRestic, type HostProgramNeeds } from './programs.ts'
import * as system from './system.ts'
import { gatherBusTrial, gatherTrials, judgeTrials } from './trials.ts'
import { TUNNELS } from '../../../kube/network/pod-network/backends.ts'
import type { HealthFinding } from '../../../base/health/finding.ts'
import { findingText } from '../../../base/health/finding.ts'

/** The state of the clock is not worth a longer wait. */
const PATIENCE_MS = 5000
/** The firewall takes several calls, and its rules decide whether pods work. */
const FIREWALL_PATIENCE_MS = 60_000
/** The highest of the default thresholds for eviction, as a share of the disk. */
const LEAST_FREE = { usual: 0.15, likeK3s: 0.05 }
const STORE_PORTS = [PORTS.client, PORTS.peer]

/** The machine that a host is, or is to become. */
export interface HostCheckTarget {
  readonly dir: string
  readonly isMember: boolean
  /** The range of all pods' addresses. */
  readonly podCidr: string
  /** The socket of the host's containerd, if the machine is to use that one. */
  readonly hostRuntime: string | undefined
  readonly flags: Pick<
    NodeSettings,
    'podNetwork' | 'serviceProxy' | 'cniConfDir' | 'cgroups' | 'resolvConf' | 'port'
  > &
    Partial<Pick<NodeSettings, 'like'>>
}

/** A machine that has yet to join. */
export interface JoiningHostCheckTarget extends HostCheckTarget {
  /** Undefined if none is given, and the host has no default route. */
  readonly ip: string | undefined
}

/** The checks of the host, which hold before a machine joins and while it runs. */
export async function checkHost(plan: HostCheckTarget): Promise<HealthFinding[]> {
  const { flags, hostRuntime } = plan
  // Only the rules for IPv4 are read.
  const podCidr = plan.podCidr.split(',').find((cidr) => !cidr.includes(':'))
  const signal = AbortSignal.timeout(PATIENCE_MS)
  const programs = programsOf(plan)
  const [trials, busTrial, firewall, clock, disk, runtime, restic] = await Promise.all([
    gatherTrials(programs.required, plan.podCidr),
    flags.cgroups && hostRuntime === undefined ? gatherBusTrial() : [],
    gatherFirewall(AbortSignal.timeout(FIREWALL_PATIENCE_MS)),
    system.gatherClock(signal),
    gatherDisk(plan.dir),
    hostRuntime === undefined ? [] : checkRuntime(hostRuntime, flags),
    runProgram(['restic', 'version'], { signal }).catch(() => ''),
  ])
  const ports = tcpPortsOf(plan).map((number): FirewallPort => ({ number, protocol: 'tcp' }))
  // With `auto`, the probes name the port of a tunnel that is needed.
  if (flags.podNetwork === 'vxlan' || flags.podNetwork === 'wireguard') {
    ports.push({ number: TUNNELS[flags.podNetwork].port, protocol: 'udp' })
  }
  return [
    system.judgeKernel(system.gatherKernel()),
    ...judgeConntrack(gatherConntrack()),
    ...(flags.cgroups ? [system.judgeCgroups(system.gatherCgroups())] : []),
    ...judgePrograms(gatherPrograms(programs)),
    ...judgeRestic(restic),
    ...judgeTrials([...trials, ...busTrial]),
    ...runtime,
    ...(podCidr === undefined ? [] : judgeFirewall(firewall, { podCidr, ports })),
    ...SAVED_RULES.flatMap((file) => judgeSavedRules(file, textOrEmpty(file))),
    system.judgeResolver(flags.resolvConf, textOrEmpty(flags.resolvConf)),
    system.judgeClock(clock),
    ...judgeDisk(disk, likenessOf(flags.like) ? LEAST_FREE.likeK3s : LEAST_FREE.usual),
  ]
}

/** {@link checkHost}, and the ports, which are free only before the machine runs. */
export async function checkNewHost(plan: JoiningHostCheckTarget): Promise<HealthFinding[]> {
  const { ip } = plan
  const ports =
    ip === undefined ? [NO_ADDRESS] : judgePorts(ip, await gatherPorts(ip, tcpPortsOf(plan)))
  return [...(await checkHost(plan)), ...ports]
}

/** Tells the warnings about a new machine's host, and rejects with all of its failures. */
export async function assertFitHost(
  plan: JoiningHostCheckTarget,
  warn: (text: string) => void,
): Promise<void> {
  assertFit(await checkNewHost(plan), warn)
}

/** The checks of a vote-only member's host, which needs none of a node's programs. */
export async function checkVoterHost(dir: string): Promise<HealthFinding[]> {
  const [firewall, clock, disk] = await Promise.all([
    gatherFirewall(AbortSignal.timeout(FIREWALL_PATIENCE_MS)),
    system.gatherClock(AbortSignal.timeout(PATIENCE_MS)),
    gatherDisk(dir),
  ])
  const ports = STORE_PORTS.map((number): FirewallPort => ({ number, protocol: 'tcp' }))
  return [
    ...judgeFirewall(firewall, { podCidr: undefined, ports }),
    system.judgeClock(clock),
    ...judgeDisk(disk, 0),
  ]
}

/** {@link checkVoterHost}, and the ports. */
export async function checkNewVoterHost(dir: string, ip: string): Promise<HealthFinding[]> {
  return [...(await checkVoterHost(dir)), ...judgePorts(ip, await gatherPorts(ip, STORE_PORTS))]
}

/** Tells the warnings, or throws with all failures. */
export function assertFit(findings: readonly HealthFinding[], warn: (text: string) => void): void {
  const textsOf = (wanted: HealthFinding['level']): string[] =>
    findings.filter(({ level }) => level === wanted).map(findingText)
  const failures = textsOf('failure')
  if (failures.length > 0) throw new Error(failures.join('\n'))
  for (const text of textsOf('warning')) warn(text)
}

async function checkRuntime(
  endpoint: string,
  flags: HostCheckTarget['flags'],
): Promise<HealthFinding[]> {
  const dirs = { confDir: flags.cniConfDir, pluginDir: findCniPlugins() }
  const network = flags.podNetwork === 'none' ? undefined : dirs
  const { gatherRuntime, judgeRuntime } = await import('./runtime.ts')
  return judgeRuntime(endpoint, await gatherRuntime(endpoint), network)
}

function tcpPortsOf({ isMember, flags }: HostCheckTarget): number[] {
  return [...(isMember ? Object.values(PORTS) : []), flags.port].filter((port) => port !== 0)
}

/** The host's containerd brings its own runc, and says itself where it finds the plugins. */
function programsOf({ hostRuntime, flags }: HostCheckTarget): HostProgramNeeds {
  const hasNetwork = flags.podNetwork !== 'none'
  const hasOwnRuntime = hostRuntime === undefined
  return {
    required: [
      ...(hasOwnRuntime ? (['containerd', 'runc'] as const) : []),
      ...(hasNetwork ? (['ip'] as const) : []),
      ...(flags.podNetwork === 'wireguard' ? (['wg'] as const) : []),
      ...(hasNetwork || flags.serviceProxy ? (['nft'] as const) : []),
      ...(hasNetwork && hasOwnRuntime ? (['the CNI plugins'] as const) : []),
    ],
    optional: ['iptables', 'conntrack', 'arping', 'setpriv', 'restic', 'rsync', 'btrfs'],
  }
}
