// Machines in namespaces on which `--install` works. A script stands in for systemd, which
// `npm run test:vm` has for real.
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Test } from 'tap'
import { Lan } from '../../../src/run/up/lan/lan.ts'
import { removeLanDir } from '../../../src/run/up/lan/leftovers.ts'
import type { Machine } from '../../../src/run/up/lan/machine.ts'
import { IMAGE, kubectlWith, type Kubectl } from '../../promises/contents.ts'
import { MAIN, temporaryDir } from '../processes.ts'

/** What a node needs on a shared host with a full disk. */
export const NODE_FLAGS = [
  `--sandbox-image=${IMAGE}`,
  '--eviction-hard=memory.available<10Mi',
  '--image-gc-high-threshold=100',
]

const SYSTEMCTL = `#!/bin/sh
echo "$*" >>/var/log/systemctl.log
running() { [ -f /run/unit.pid ] && kill -0 "$(cat /run/unit.pid)" 2>/dev/null; }
case $1 in
  show) if running; then echo ActiveState=active; else echo ActiveState=inactive; fi ;;
  start)
    line=$(sed -n 's/^ExecStart=//p' /etc/systemd/system/keelson.service)
    setsid sh -c "exec $line" </dev/null >>/var/log/keelson.log 2>&1 &
    echo $! >/run/unit.pid ;;
  stop | disable)
    ! running || kill "$(cat /run/unit.pid)"
    while running; do sleep 0.05; done ;;
esac
`

/** Otherwise a machine shares /etc with the host. */
const PREPARE = `mkdir -p /run/systemd/system /run/etc/upper /run/etc/work
mount -t overlay -o lowerdir=/etc,upperdir=/run/etc/upper,workdir=/run/etc/work overlay /etc
mkdir -p /etc/systemd/system`

export interface Host {
  readonly lan: Lan
  readonly machine: Machine
  readonly kubectl: Kubectl
  /** Resolves with the output, or rejects with the error text. */
  keelson(...args: readonly string[]): Promise<string>
  shell(script: string, input?: string): Promise<string>
  log(): string
}

/**
 * Starts a LAN without a way out, and returns the function that adds a machine to it.
 * `sandboxImage` is for the hosts' own containerd.
 */
export async function startHosts(
  t: Test,
  { sandboxImage, privateCidrs = [] }: { sandboxImage?: string; privateCidrs?: string[] } = {},
): Promise<(name: string) => Promise<Host>> {
  const dir = join(temporaryDir(t), 'lan')
  const lan = await Lan.start({ dir, isOffline: true, privateCidrs })
  t.teardown(() => lan.stop().then(() => removeLanDir(dir)))
  let count = 0
  return async (name) => {
    const machine = await lan.addMachine({
      name,
      index: ++count,
      sandboxImage,
      services: {},
      prepare: PREPARE,
    })
    const bin = join(machine.dir, 'bin')
    mkdirSync(bin)
    writeFileSync(join(bin, 'systemctl'), SYSTEMCTL, { mode: 0o755 })
    const withBin = ['sh', '-c', 'PATH=$0:$PATH exec "$@"', bin, process.execPath, MAIN]
    const kubeconfig = '--kubeconfig=/var/lib/keelson/machine/admin.kubeconfig'
    return {
      lan,
      machine,
      kubectl: kubectlWith(t, [kubeconfig], machine.enter()),
      keelson: async (...args) => (await machine.run([...withBin, ...args])).trim(),
      shell: async (script, input) => (await machine.run(['sh', '-ec', script], input)).trim(),
      log: () => readFileSync(join(machine.dir, 'log/keelson.log'), 'utf8'),
    }
  }
}
