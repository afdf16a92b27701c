import { mkdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { configText, table } from '../../../machines/containerd/config.ts'
import { GATEWAY_IP } from './addresses.ts'
import type { UserNamespaceIdMapping } from '../../../os/isolation/namespaces.ts'
import { runcWrapper } from './runc-wrapper.ts'

/** containerd's socket inside a machine. */
export const CONTAINERD_SOCKET = '/run/containerd/containerd.sock'

/** Where a machine's containerd looks for CNI configuration. It survives a restart. */
export const CNI_CONF_DIR = '/var/lib/cni-conf'

/** What the configuration of a machine's containerd depends on. */
export interface LanContainerdSettings {
  /** The machine's directory. */
  readonly dir: string
  readonly ids: UserNamespaceIdMapping
  readonly hasCgroups: boolean
  readonly isOffline: boolean
  readonly cniBinDir: string
  readonly snapshotter: string
  /** Undefined for containerd's default. */
  readonly sandboxImage?: string | undefined
  /** The port of a registry at the gateway's address, which mirrors every other registry. */
  readonly mirrorPort?: number | undefined
}

/** The path of the configuration in a machine's directory. */
export function containerdConfigFile(dir: string): string {
  return join(dir, 'containerd.toml')
}

/** Writes the configuration, and the files that it names. */
export async function writeContainerdConfig(settings: LanContainerdSettings): Promise<void> {
  const { dir, ids, hasCgroups, sandboxImage } = settings
  const wrapper = runcWrapper(ids, hasCgroups)
  const runc = wrapper === undefined ? 'runc' : join(dir, 'runc')
  if (wrapper !== undefined) await writeFile(runc, wrapper, { mode: 0o755 })
  await mkdir(join(dir, 'hosts', '_default'), { recursive: true })
  await writeFile(join(dir, 'hosts', '_default', 'hosts.toml'), hostsText(settings))
  const text = configText({
    cniBinDir: settings.cniBinDir,
    cniConfDir: CNI_CONF_DIR,
    hostsDir: '/run/keelson/hosts',
    snapshotter: settings.snapshotter,
    sandboxImage,
    // An AppArmor profile would be loaded for the whole host.
    cri: { disable_apparmor: true, restrict_oom_score_adj: true, disable_hugetlb_controller: true },
    runc: { BinaryName: runc },
  })
  await writeFile(containerdConfigFile(dir), text)
}

/** Without `server`, containerd asks the image's own registry when the mirror fails. */
function hostsText({ mirrorPort, isOffline }: LanContainerdSettings): string {
  const url = `http://${GATEWAY_IP}:${mirrorPort}`
  if (mirrorPort === undefined) return '[host]\n'
  const mirror = table(`host."${url}"`, { capabilities: ['pull', 'resolve'] })
  return isOffline ? `${table('', { server: url })}${mirror}` : mirror
}
