// The text of containerd's configuration files. Pure.
import type { ContainerdRegistryLogins } from './logins.ts'
import type { InstalledOciRuntime } from './runtimes.ts'

/** These write to the host's /opt, poll, or probe for file systems that are not used. */
const DISABLED_PLUGINS = [
  'io.containerd.internal.v1.opt',
  'io.containerd.internal.v1.restart',
  'io.containerd.internal.v1.tracing',
  'io.containerd.tracing.processor.v1.otlp',
  'io.containerd.snapshotter.v1.aufs',
  'io.containerd.snapshotter.v1.btrfs',
  'io.containerd.snapshotter.v1.devmapper',
  'io.containerd.snapshotter.v1.zfs',
]
const CRI = 'plugins."io.containerd.grpc.v1.cri"'

/** What containerd 2 turns on by default, and earlier versions do not. */
const DEFAULTS_OF_2 = {
  enable_cdi: true,
  // With these, a user that is not root may bind port 80 and send a ping.
  enable_unprivileged_ports: true,
  enable_unprivileged_icmp: true,
}

type ContainerdConfigValues = Readonly<Record<string, unknown>>

/** What differs between the configurations of Keelson's containerds. */
export interface ContainerdConfig {
  /** Without these, containerd uses its usual folders and socket. */
  readonly paths?: { readonly root: string; readonly state: string; readonly socket: string }
  readonly cniBinDir: string
  readonly cniConfDir: string
  /** Has a folder with a `hosts.toml` for each registry. */
  readonly hostsDir: string
  /** With these the text is a secret. */
  readonly logins?: ContainerdRegistryLogins
  readonly snapshotter: string
  /** Undefined for containerd's default. */
  readonly sandboxImage: string | undefined
  /** Further keys of the CRI plugin. */
  readonly cri: ContainerdConfigValues
  /** The options of the runc shim. */
  readonly runc: ContainerdConfigValues
  readonly runtimes?: readonly InstalledOciRuntime[]
}

/** The configuration in version 2, which containerd 1.6 to 2.x all read. */
export function configText(config: ContainerdConfig): string {
  const { paths, snapshotter, logins = [] } = config
  const folders = { root: paths?.root, state: paths?.state }
  return [
    table('', { version: 2, ...folders, disabled_plugins: DISABLED_PLUGINS }),
    table('grpc', { address: paths?.socket }),
    table(CRI, { sandbox_image: config.sandboxImage, ...DEFAULTS_OF_2, ...config.cri }),
    table(`${CRI}.cni`, { bin_dir: config.cniBinDir, conf_dir: config.cniConfDir }),
    table(`${CRI}.registry`, { config_path: config.hostsDir }),
    // Deprecated, but `hosts.toml` has no credentials.
    ...[...logins].map(([host, login]) => table(`${CRI}.registry.configs."${host}".auth`, login)),
    table(`${CRI}.containerd`, { snapshotter }),
    table(`${CRI}.containerd.runtimes.runc`, { runtime_type: 'io.containerd.runc.v2' }),
    table(`${CRI}.containerd.runtimes.runc.options`, config.runc),
    ...(config.runtimes ?? []).map((runtime) => runtimeTables(runtime, config.runc)),
    // Since 2.0 it would take /run/nri/nri.sock away from the host's containerd.
    table('plugins."io.containerd.nri.v1.nri"', { disable: true }),
    // Since 2.1 the transfer service pulls, and by default it unpacks only for overlayfs.
    table('[plugins."io.containerd.transfer.v1.local".unpack_config]', {
      platform: 'linux',
      snapshotter,
    }),
  ].join('\n')
}

function runtimeTables(
  { handler, path, type }: InstalledOciRuntime,
  runc: ContainerdConfigValues,
): string {
  const name = `${CRI}.containerd.runtimes.${handler}`
  if (type !== undefined) return table(name, { runtime_type: type })
  const options = table(`${name}.options`, { ...runc, BinaryName: path })
  return `${table(name, { runtime_type: 'io.containerd.runc.v2' })}\n${options}`
}

/** One table of TOML. JSON's strings, numbers and arrays are valid there. */
export function table(name: string, values: ContainerdConfigValues): string {
  const lines = Object.entries(values)
    .filter(([, value]) => value !== undefined)
    .map(([key, value]) => `${key} = ${JSON.stringify(value)}\n`)
  return `${name === '' ? '' : `[${name}]\n`}${lines.join('')}`
}

/**
 * Shell text that sets `snapshotter` for the working directory. Some file systems cannot hold an
 * overlay. containerd then copies the layers.
 */
export const CHOOSE_SNAPSHOTTER = `mkdir -p probe/lower probe/upper probe/work
snapshotter=native
layers=lowerdir=probe/lower,upperdir=probe/upper,workdir=probe/work
if mount -t overlay -o $layers overlay probe 2>/dev/null; then
  snapshotter=overlayfs; umount probe
fi
rm -rf probe`
