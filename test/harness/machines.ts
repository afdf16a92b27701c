// The hosts of chaos runs, for tests that set each machine up by themselves.
import { readFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import type { Test } from 'tap'
import { quote } from '../../src/base/index.ts'
import { findProgram } from '../../src/os/index.ts'
import { NamespaceLan } from '../../src/local/up/lan/namespace-lan.ts'
import { removeLanDir } from '../../src/local/up/lan/leftovers.ts'
import type { LanMachine } from '../../src/local/up/lan/lan-machine.ts'
import { ChaosHost as LabHost } from '../../src/verify/chaos/machines/chaos-host.ts'
import { SERVICE_LOG } from '../../src/verify/chaos/machines/service-manager.ts'
import { IMAGE, kubectlWith, type Kubectl } from './contents.ts'
import { MAIN, temporaryDir } from './processes.ts'

/** What a node needs on a shared host with a full disk. */
export const DISK_FLAGS = ['--eviction-hard=memory.available<10Mi', '--image-gc-high-threshold=100']

/** With a sandbox image of its own, which releases need, `--install` tries no pods. */
export const NODE_FLAGS = [`--sandbox-image=${IMAGE}`, ...DISK_FLAGS]

/** The claims of the examples must fit. */
const DISK_BYTES = 2 ** 35

/** Shell text after which all programs are those of another root, but for Node and kubectl. */
function programsOf(root: string): string {
  const kept = [process.execPath, findProgram('kubectl') ?? '']
    .filter((path) => path.startsWith('/usr/'))
    .map((path, at) => ({ path: quote(path), aside: `/run/kept-${at}` }))
  const layers = `lowerdir=${root}/usr,upperdir=/run/usr/upper,workdir=/run/usr/work`
  return [
    ...kept.map(({ path, aside }) => `touch ${aside}; mount --bind ${path} ${aside}`),
    '[ ! -d /opt/cni ] || mount -t tmpfs tmpfs /opt/cni',
    'mkdir -p /run/usr/upper /run/usr/work',
    `mount -t overlay -o ${quote(layers)} overlay /usr`,
    ...kept.map(({ path, aside }) => `install -D /dev/null ${path}; mount --bind ${aside} ${path}`),
  ].join('\n')
}

export interface Host extends Pick<LabHost, 'cutPower' | 'copyOut'> {
  readonly lan: NamespaceLan
  readonly machine: LanMachine
  readonly kubectl: Kubectl
  /** The first folder on Keelson's PATH. */
  readonly bin: string
  /** Resolves with the output, or rejects with the error text. */
  readonly keelson: (...args: readonly string[]) => Promise<string>
  /** The same with another build's `main.js`. */
  keelsonOf(main: string, ...args: readonly string[]): Promise<string>
  /** Resolves with the output, whatever the exit status. */
  keelsonOutput(...args: readonly string[]): Promise<string>
  /** The same, with the standard error in it. */
  keelsonWithErrors(...args: readonly string[]): Promise<string>
  readonly shell: (script: string, input?: string) => Promise<string>
  log(): string
}

/**
 * Starts a LAN without a way out, and returns the function that adds a machine to it.
 * `sandboxImage` is for the hosts' own containerd. A machine with a `root` has its programs.
 */
export async function startHosts(
  t: Test,
  { sandboxImage, privateCidrs = [] }: { sandboxImage?: string; privateCidrs?: string[] } = {},
): Promise<(name: string, root?: string) => Promise<Host>> {
  const dir = join(temporaryDir(t), 'lan')
  const lan = await NamespaceLan.start({ dir, isOffline: true, privateCidrs })
  t.teardown(() => lan.stop().then(() => removeLanDir(dir)))
  let count = 0
  return async (name, root) => {
    const host = await LabHost.create(lan, {
      name,
      index: ++count,
      diskBytes: DISK_BYTES,
      staysDown: true,
      sandboxImage,
      system: root === undefined ? undefined : { root, mountPrograms: programsOf(root) },
    })
    const { machine } = host
    const kubeconfig = '--kubeconfig=/var/lib/keelson/machine/admin.kubeconfig'
    const cache = `--cache-dir=${temporaryDir(t)}`
    return {
      lan,
      machine,
      bin: join(machine.dir, 'bin'),
      // Each boot has other namespaces.
      kubectl: (line, input) => kubectlWith(t, [kubeconfig, cache], machine.enter())(line, input),
      keelson: (...args) => host.keelson(args),
      keelsonOf: (main, ...args) => host.keelson(args, main),
      keelsonOutput: (...args) => host.shell('"$@" || :', process.execPath, MAIN, ...args),
      keelsonWithErrors: (...args) => host.shell('"$@" 2>&1 || :', process.execPath, MAIN, ...args),
      shell: async (script, input) => (await machine.run(['sh', '-ec', script], input)).trim(),
      log: () => readFileSync(join(machine.dir, 'log', basename(SERVICE_LOG)), 'utf8'),
      cutPower: () => host.cutPower(),
      copyOut: (path, target) => host.copyOut(path, target),
    }
  }
}
