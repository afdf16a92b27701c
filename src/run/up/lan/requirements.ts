import { errorText } from '../../../base/index.ts'
import { findCniPlugins } from '../../../kube/network/pod-network/plugins.ts'
import { findProgram, runProgram } from '../../../os/index.ts'
import { isRoot } from './namespaces.ts'
import { withProgramDirs } from './script.ts'

const PROGRAMS = ['containerd', 'runc', 'ip', 'nft', 'unshare', 'nsenter', 'setpriv']

const APT = `sudo apt-get install containerd containernetworking-plugins iproute2 iptables nftables slirp4netns uidmap`
const INSTALL_COMMANDS = {
  dnf: `sudo dnf install containerd containernetworking-plugins iproute iptables-nft nftables slirp4netns`,
  pacman: 'sudo pacman -S containerd cni-plugins iproute2 iptables-nft nftables slirp4netns',
}

/** The command that installs everything that machines need, for this host's package manager. */
export function installCommand(): string {
  return Object.entries(INSTALL_COMMANDS).find(([manager]) => findProgram(manager))?.[1] ?? APT
}

/** Why this host cannot run machines, and what changes that; undefined if it can. */
export async function findObstacle(): Promise<string | undefined> {
  if (process.platform !== 'linux') return 'containers need Linux'
  const missing = PROGRAMS.filter((program) => findProgram(program) === undefined)
  if (findCniPlugins() === undefined) missing.push('the CNI plugins')
  if (missing.length > 0) return `this host lacks ${missing.join(', ')}; run ${installCommand()}`
  const user = isRoot() ? [] : ['--map-root-user']
  const unshare = ['unshare', ...user, '--net', '--cgroup', '--pid', '--fork', '--mount-proc']
  try {
    await runProgram([...withProgramDirs(), ...unshare, 'ip', 'link', 'set', 'lo', 'up'])
    return undefined
  } catch (error) {
    const advice = isRoot() ? 'use a privileged container' : 'allow user namespaces, or use root'
    const cause = errorText(error).replace(/^env failed: /, '')
    return `this process may not create namespaces (${cause}); ${advice}`
  }
}
