import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import type { Test } from 'tap'
import { runProgram } from '../../../src/os/index.ts'
import type { Commands } from './host-process.ts'

/** The directory of the CNI plugins. */
export const CNI_DIR: string = existsSync('/opt/cni/bin/bridge') ? '/opt/cni/bin' : '/usr/lib/cni'
/** The test's own address. It has no route to pods, like a machine outside the cluster. */
export const LAN_ADDRESS = '10.243.0.1'

/** A process in network and mount namespaces of its own. It takes one call at a time. */
export interface Host {
  readonly pid: number
  readonly address: string
  call<Name extends keyof Commands>(
    name: Name,
    ...args: Parameters<Commands[Name]>
  ): ReturnType<Commands[Name]>
}

/** Makes a bridge in the test's own network namespace. */
export async function startLan(): Promise<void> {
  const lines = ['link add lan up type bridge', `address add ${LAN_ADDRESS}/24 dev lan`]
  await runProgram(['ip', '-batch', '-'], { input: ['link set lo up', ...lines, ''].join('\n') })
}

/** Starts a machine on the LAN, at 10.243.0.NUMBER. */
export async function startMachine(t: Test, number: number): Promise<Host> {
  const host = { ...(await startHost(t)), address: `10.243.0.${number}` }
  const link = `link add v${host.pid} master lan up type veth peer eth0 netns ${host.pid}`
  await runProgram(['ip', ...link.split(' ')])
  const lines = [`address add ${host.address}/24 dev eth0`, 'link set eth0 up']
  const input = [...lines, `route add default via ${LAN_ADDRESS}`, ''].join('\n')
  await host.call('run', ['ip', '-batch', '-'], input)
  return host
}

/** Starts a pod that answers with its name, wired by the node's own CNI configuration. */
export async function startPod(t: Test, node: Host, confDir: string, name: string): Promise<Host> {
  const host = await startHost(t)
  const list = JSON.parse(readFileSync(join(confDir, '10-keelson.conflist'), 'utf8')) as {
    plugins: [{ ipam: object }]
  }
  const [bridge] = list.plugins
  const config = { ...list, ...bridge, ipam: { ...bridge.ipam, dataDir: confDir } }
  const env = `CNI_COMMAND=ADD CNI_CONTAINERID=${name} CNI_IFNAME=eth0 CNI_NETNS=/proc/${host.pid}/ns/net`
  const plugin = ['env', ...env.split(' '), `CNI_PATH=${CNI_DIR}`, join(CNI_DIR, 'bridge')]
  const result = await node.call('run', plugin, JSON.stringify(config))
  const { ips } = JSON.parse(result) as { ips: [{ address: string }] }
  await host.call('serve', name)
  return { ...host, address: ips[0].address.replace(/\/.*/, '') }
}

async function startHost(t: Test): Promise<Omit<Host, 'address'>> {
  const program = fileURLToPath(new URL('host-process.ts', import.meta.url))
  const child = spawn('unshare', ['--net', '--mount', process.execPath, program], {
    stdio: ['ignore', 'ignore', 'inherit', 'ipc'],
  })
  t.teardown(() => void child.kill('SIGKILL'))
  const call = (async (...request: unknown[]) => {
    child.send(request)
    const [{ value, error }] = (await once(child, 'message')) as [
      { value: unknown; error?: string },
    ]
    if (error !== undefined) throw new Error(error)
    return value
  }) as Host['call']
  await call('run', ['ip', 'link', 'set', 'lo', 'up'])
  return { pid: child.pid ?? 0, call }
}
