import { findCniPlugins } from '../../../kube/network/pod-network/plugins.ts'
import { findProgram } from '../../../os/index.ts'
import { verdictsOf } from '../../../kube/health/finding.ts'
import type { HealthFinding } from '../../../base/health/finding.ts'

const INSTALL = {
  apt: 'sudo apt-get install',
  dnf: 'sudo dnf install',
  pacman: 'sudo pacman -S',
}

/** A package manager. */
export type HostPackageManager = keyof typeof INSTALL

/** Each program's package: Debian's name, and the others' where they differ. */
const PACKAGES = {
  containerd: { apt: 'containerd' },
  runc: { apt: 'runc' },
  ip: { apt: 'iproute2', dnf: 'iproute' },
  nft: { apt: 'nftables' },
  unshare: { apt: 'util-linux' },
  nsenter: { apt: 'util-linux' },
  setpriv: { apt: 'util-linux' },
  'the CNI plugins': { apt: 'containernetworking-plugins', pacman: 'cni-plugins' },
  iptables: { apt: 'iptables', dnf: 'iptables-nft', pacman: 'iptables-nft' },
  conntrack: { apt: 'conntrack', dnf: 'conntrack-tools', pacman: 'conntrack-tools' },
  arping: { apt: 'iputils-arping', dnf: 'iputils', pacman: 'iputils' },
  wg: { apt: 'wireguard-tools' },
  restic: { apt: 'restic' },
  rsync: { apt: 'rsync' },
  btrfs: { apt: 'btrfs-progs' },
  slirp4netns: { apt: 'slirp4netns' },
  newuidmap: { apt: 'uidmap', dnf: 'shadow-utils', pacman: 'shadow' },
} satisfies Record<string, Partial<Record<HostPackageManager, string>>>

/** A program that nodes use. */
export type HostProgramName = keyof typeof PACKAGES

/** What is lost without each program that a node can do without. */
const LOSSES: Partial<Record<HostProgramName, string>> = {
  iptables: 'a pod with a hostPort may not start',
  conntrack: 'UDP clients may keep sending to a pod that is gone, or get no answer after a boot',
  arping: 'load balancers cannot use addresses on the LAN',
  restic: 'local volumes cannot be backed up',
  rsync: 'local volumes cannot move between nodes',
  btrfs: 'this node cannot hold replicated volumes',
  slirp4netns: 'pods cannot reach hosts outside the cluster',
  newuidmap: 'containers cannot run as any user but root',
  setpriv: "the agent's helper processes may keep running after the agent exits",
}

/** The programs that a kind of node uses. */
export interface HostProgramNeeds {
  readonly required: readonly HostProgramName[]
  readonly optional: readonly HostProgramName[]
}

/** Those of the needed programs that the host lacks. */
export interface MissingHostPrograms extends HostProgramNeeds {
  readonly manager: HostPackageManager
}

const { ok, warning, failure } = verdictsOf('programs')

/** Looks for the programs on the PATH. */
export function gatherPrograms({ required, optional }: HostProgramNeeds): MissingHostPrograms {
  const isMissing = (name: HostProgramName): boolean =>
    (name === 'the CNI plugins' ? findCniPlugins() : findProgram(name)) === undefined
  return {
    required: required.filter(isMissing),
    optional: optional.filter(isMissing),
    manager: hostManager(),
  }
}

/** The package manager of this host. */
export function hostManager(): HostPackageManager {
  return (['dnf', 'pacman'] as const).find((name) => findProgram(name)) ?? 'apt'
}

/**
 * The command that installs exactly these programs. It must name no other: Docker's containerd.io
 * conflicts with the packages containerd and runc, so apt would remove Docker for them.
 */
export function installCommand(
  programs: readonly HostProgramName[],
  manager: HostPackageManager,
): string {
  const names = programs.map((program) => {
    const packages: Partial<Record<HostPackageManager, string>> = PACKAGES[program]
    return packages[manager] ?? packages.apt
  })
  return [INSTALL[manager], ...new Set(names)].join(' ')
}

/** A failure's command also installs the optional programs, so that one run is enough. */
export function judgePrograms({
  required,
  optional,
  manager,
}: MissingHostPrograms): HealthFinding[] {
  if (required.length > 0) {
    const command = installCommand([...required, ...optional], manager)
    return [
      failure(
        'ProgramMissing',
        `This host cannot run containers, because it lacks ${required.join(', ')}.`,
        `run ${command}`,
      ),
    ]
  }
  if (optional.length === 0) return [ok('All programs that a node needs are installed.')]
  return optional.map((name) =>
    warning(
      'OptionalProgramMissing',
      `The program ${name} is not installed, so ${LOSSES[name]}.`,
      `run ${installCommand([name], manager)}`,
    ),
  )
}

/** `version` is the output of `restic version`. 0.14 has changed the repository's format. */
export function judgeRestic(version: string): HealthFinding[] {
  const minor = /^restic 0\.(\d+)/.exec(version)?.[1]
  if (minor === undefined || Number(minor) >= 14) return []
  const message = `restic 0.${minor} cannot open the backups of volumes if a newer restic on another machine has created their repository.`
  return [verdictsOf('programs').warning('ResticTooOld', message, 'install restic 0.14 or later')]
}
