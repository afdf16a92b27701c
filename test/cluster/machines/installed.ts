// Machines in namespaces on which `--install` works. A script stands in for systemd, which
// `npm run test:vm` has for real.
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Test } from 'tap'
import { quote } from '../../../src/base/index.ts'
import { findProgram } from '../../../src/os/index.ts'
import { Lan } from '../../../src/run/up/lan/lan.ts'
import { removeLanDir } from '../../../src/run/up/lan/leftovers.ts'
import type { LanMachine } from '../../../src/run/up/lan/machine.ts'
import { IMAGE, kubectlWith, type Kubectl } from '../../promises/contents.ts'
import { MAIN, temporaryDir } from '../processes.ts'

/** What a node needs on a shared host with a full disk. */
export const DISK_FLAGS = ['--eviction-hard=memory.available<10Mi', '--image-gc-high-threshold=100']

/** With a sandbox image of its own, which releases need, `--install` tries no pods. */
export const NODE_FLAGS = [`--sandbox-image=${IMAGE}`, ...DISK_FLAGS]

const SYSTEMCTL = `#!/bin/sh
echo "$*" >>/var/log/systemctl.log
running() { [ -f /run/unit.pid ] && kill -0 "$(cat /run/unit.pid)" 2>/dev/null; }
case $1 in
  show) if running; then echo ActiveState=active; else echo ActiveState=inactive; fi ;;
  start)
    line=$(sed -n 's/^ExecStart=//p' /etc/systemd/system/keelson.service)
    [ ! -f /etc/keelson/environment ] || { set -a; . /etc/keelson/environment; }
    setsid sh -c "exec $line" </dev/null >>/var/log/keelson.log 2>&1 &
    echo $! >/run/unit.pid ;;
  stop | disable)
    ! running || kill "$(cat /run/unit.pid)"
    while running; do sleep 0.05; done ;;
esac
`

/** Shell text that puts a writable copy of a root's folder in place of the machine's. */
function overlay(root: string, folder: string): string {
  const layers = `lowerdir=${root}/${folder},upperdir=/run/${folder}/upper,workdir=/run/${folder}/work`
  return `mkdir -p /run/${folder}/upper /run/${folder}/work
mount -t overlay -o ${quote(layers)} overlay /${folder}`
}

/** Shell text after which all programs are those of another root, but for Node and kubectl. */
function programsOf(root: string): string {
  const kept = [process.execPath, findProgram('kubectl') ?? '']
    .filter((path) => path.startsWith('/usr/'))
    .map((path, at) => ({ path: quote(path), aside: `/run/kept-${at}` }))
  return [
    ...kept.map(({ path, aside }) => `touch ${aside}; mount --bind ${path} ${aside}`),
    '[ ! -d /opt/cni ] || mount -t tmpfs tmpfs /opt/cni',
    overlay(root, 'usr'),
    ...kept.map(({ path, aside }) => `install -D /dev/null ${path}; mount --bind ${aside} ${path}`),
  ].join('\n')
}

/** Without its own /etc, a machine would write into the host's. */
function prepareScript(root: string | undefined): string {
  return `${root === undefined ? '' : programsOf(root)}
${overlay(root ?? '', 'etc')}
mkdir -p /run/systemd/system /etc/systemd/system`
}

export interface Host {
  readonly lan: Lan
  readonly machine: LanMachine
  readonly kubectl: Kubectl
  /** The first folder on Keelson's PATH. */
  readonly bin: string
  /** Resolves with the output, or rejects with the error text. */
  keelson(...args: readonly string[]): Promise<string>
  /** The same with another build's `main.js`. */
  keelsonOf(main: string, ...args: readonly string[]): Promise<string>
  /** Resolves with the output, whatever the exit status. */
  keelsonOutput(...args: readonly string[]): Promise<string>
  shell(script: string, input?: string): Promise<string>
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
  const lan = await Lan.start({ dir, isOffline: true, privateCidrs })
  t.teardown(() => lan.stop().then(() => removeLanDir(dir)))
  let count = 0
  return async (name, root) => {
    const machine = await lan.addMachine({
      name,
      index: ++count,
      sandboxImage,
      services: {},
      prepare: prepareScript(root),
    })
    const bin = join(machine.dir, 'bin')
    mkdirSync(bin)
    writeFileSync(join(bin, 'systemctl'), SYSTEMCTL, { mode: 0o755 })
    const path = root === undefined ? '$PATH' : '/usr/sbin:/usr/bin'
    const withBin = ['sh', '-c', `PATH=$0:${path} exec "$@"`, bin, process.execPath]
    const keelsonOf = async (...args: readonly string[]) =>
      (await machine.run([...withBin, ...args])).trim()
    const kubeconfig = '--kubeconfig=/var/lib/keelson/machine/admin.kubeconfig'
    return {
      lan,
      machine,
      bin,
      kubectl: kubectlWith(t, [kubeconfig], machine.enter()),
      keelson: (...args) => keelsonOf(MAIN, ...args),
      keelsonOf,
      keelsonOutput: (...args) =>
        machine.run(['sh', '-c', '"$@" || :', 'sh', ...withBin, MAIN, ...args]),
      shell: async (script, input) => (await machine.run(['sh', '-ec', script], input)).trim(),
      log: () => readFileSync(join(machine.dir, 'log/keelson.log'), 'utf8'),
    }
  }
}
