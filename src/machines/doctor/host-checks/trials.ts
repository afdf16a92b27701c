// Tries the host's programs with a node's own commands. Links and rules are made in a network
// namespace that ends with the try.
import { setTimeout as wait } from 'node:timers/promises'
import { errorText } from '../../../base/index.ts'
import { NFT, transact } from '../../../kube/network/nft.ts'
import { podRules } from '../../../kube/network/pod-network/node-config.ts'
import { policySteps } from '../../../kube/network/policy/network-policy-tables.ts'
import { hookCommands, tableCommands } from '../../../kube/network/proxy/layout.ts'
import { parseClusterCidrs, type Subnet } from '../../../kube/network/subnets.ts'
import { systemdOwnsCgroups } from '../../../kube/node/cri/systemd-cgroup-driver.ts'
import { findProgram, runProgram } from '../../../os/index.ts'
import { isRoot } from '../../../os/isolation/namespaces.ts'
import { verdictsOf } from '../../../kube/health/finding.ts'
import type { HostProgramName } from './programs.ts'
import type { HealthFinding } from '../../../base/health/finding.ts'

/** The kernel may have to load modules first, on a slow board. */
const PATIENCE_MS = 60_000
const BY_KERNEL =
  "check that the kernel's modules are installed, and reboot if the kernel was upgraded"

/** What a program was asked to do, and how that went. */
export interface ProgramTrialResult {
  readonly program: string
  readonly task: string
  /** Whether a node cannot work without it. */
  readonly isVital: boolean
  readonly remedy: string
  /** The program's own words, if it failed. */
  readonly error: string | undefined
}

type HostProgramTrial = Omit<ProgramTrialResult, 'error'> & { readonly run: () => Promise<unknown> }

/** Tries those of the programs that are installed. `podCidr` is the range of all pods. */
export async function gatherTrials(
  programs: readonly HostProgramName[],
  podCidr: string,
): Promise<ProgramTrialResult[]> {
  const apart = ['unshare', '--net', ...(isRoot() ? [] : ['--map-root-user'])]
  const isolation = await attempt({
    program: 'unshare',
    task: 'create a network namespace, so ip and nft were not tested',
    isVital: false,
    remedy: 'install util-linux, or use a privileged container',
    run: () => runProgram([...apart, 'true']),
  })
  const trials = [
    ...['containerd', 'runc'].map(startTrial),
    ...(isolation.error === undefined ? networkTrials(apart, parseClusterCidrs(podCidr)) : []),
  ]
  const wanted = trials.filter(
    ({ program }) => programs.some((name) => name === program) && findProgram(program),
  )
  const facts = await Promise.all(wanted.map(attempt))
  return isolation.error === undefined ? facts : [...facts, isolation]
}

/** A node asks systemd for its pods' cgroups over D-Bus, which a minimal system may lack. */
export async function gatherBusTrial(): Promise<ProgramTrialResult[]> {
  if (!systemdOwnsCgroups()) return []
  const manager = ['org.freedesktop.systemd1', '/org/freedesktop/systemd1']
  const trial = await attempt({
    program: 'busctl',
    task: "reach systemd, which creates the pods' cgroups",
    isVital: true,
    remedy: 'install the package dbus, and run sudo systemctl start dbus',
    run: () => runProgram(['busctl', 'call', ...manager, 'org.freedesktop.DBus.Peer', 'Ping']),
  })
  return [trial]
}

/** A finding for each program that failed, in its own words. */
export function judgeTrials(facts: readonly ProgramTrialResult[]): HealthFinding[] {
  const { ok, warning, failure } = verdictsOf('trial')
  const findings = facts.flatMap(({ program, task, isVital, remedy, error }) => {
    if (error === undefined) return []
    return (isVital ? failure : warning)(
      'ProgramFails',
      `The program ${program} cannot ${task}: ${error}`,
      remedy,
    )
  })
  if (findings.length > 0 || facts.length === 0) return findings
  const programs = new Set(facts.map(({ program }) => program))
  return [
    ok(
      `These programs passed a quick test, which starts no container: ${[...programs].join(', ')}.`,
    ),
  ]
}

async function attempt({ run, ...trial }: HostProgramTrial): Promise<ProgramTrialResult> {
  // nft repeats the failed command in further lines.
  const wordsOf = (cause: unknown) => errorText(cause).replace(/^\S+ failed: |\n[^]*/g, '')
  const silence = wait(PATIENCE_MS, 'it does not answer', { ref: false })
  return { ...trial, error: await Promise.race([run().then(() => undefined, wordsOf), silence]) }
}

function startTrial(program: string): HostProgramTrial {
  const run = async (): Promise<void> => {
    const said = await runProgram([program, '--version'], {
      signal: AbortSignal.timeout(PATIENCE_MS),
    })
    // Ubuntu 22.04 has 1.5 until it is updated.
    const old = /^containerd \S+ v?(1\.[0-5]\.\d+)/.exec(said)?.[1]
    if (old !== undefined) throw new Error(`version ${old} lacks CRI v1, which came with 1.6`)
  }
  return {
    program,
    task: 'be used for a node',
    isVital: true,
    remedy: `install a current version of ${program}`,
    run,
  }
}

function networkTrials(apart: readonly string[], subnets: readonly Subnet[]): HostProgramTrial[] {
  const services = subnets.flatMap((subnet) => {
    const table = `${NFT[subnet.family].ip} keelson-services`
    return [
      podRules(subnet, subnet, false),
      tableCommands(table, subnet),
      hookCommands(table, subnet.family),
    ]
  })
  const policies = policySteps(
    'keelson-policies',
    subnets.map((subnet) => {
      return { subnet, pods: [], attachments: [], hasTunnel: true, isBridgeFiltered: false }
    }),
  )
  const input = 'link add cni0 type bridge\nlink add veth0 master cni0 type veth peer name eth0\n'
  return [
    {
      program: 'ip',
      task: "create a pod's network interfaces",
      isVital: true,
      remedy: BY_KERNEL,
      run: () => runProgram([...apart, findProgram('ip') ?? 'ip', '-batch', '-'], { input }),
    },
    {
      program: 'wg',
      task: 'get a WireGuard interface from the kernel',
      isVital: true,
      remedy: 'install wireguard-go',
      run: async () => {
        if (findProgram('wireguard-go') !== undefined) return
        await runProgram([...apart, findProgram('ip') ?? 'ip', 'link', 'add', 'type', 'wireguard'])
      },
    },
    {
      program: 'nft',
      task: 'write the rules for pods and Services',
      isVital: true,
      remedy: BY_KERNEL,
      run: () => transact(services, apart),
    },
    {
      program: 'nft',
      task: 'write the rules for network policies',
      isVital: false,
      remedy: BY_KERNEL,
      run: () => transact(policies, apart),
    },
  ]
}
