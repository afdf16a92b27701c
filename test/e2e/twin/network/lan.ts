import { spawn } from 'node:child_process'
import { mkdtempSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { runProgram } from '../../../../src/os/index.ts'
import type { Run } from '../scenario.ts'

/** The address of each name, or `silent` for a name whose queries get no reply. */
export type Zone = Readonly<Record<string, string>>

export const DOMAIN = 'db.test'

const NAME_SERVER = fileURLToPath(new URL('name-server.ts', import.meta.url))
const ANSWERING = addressOf(100)
const SILENT = addressOf(101)
/** A resolver waits 5 s for a silent server before it asks the next. */
const NAME_SERVERS = { fast: [ANSWERING], slow: [SILENT, ANSWERING] }
const STAY = ['sh', '-c', 'echo ready; exec cat']

export function addressOf(host: number): string {
  return `10.77.0.${host}`
}

/** Hosts in network namespaces on one bridge, with their own DNS and no route out. */
export class Lan {
  /** A folder that ends with the run. */
  readonly dir: string
  readonly #run: Run
  /** The process whose namespaces have the bridge and the resolver's files. */
  readonly #hub: number

  private constructor(run: Run, dir: string, hub: number) {
    this.#run = run
    this.dir = dir
    this.#hub = hub
  }

  static async open(run: Run): Promise<Lan> {
    const dir = mkdtempSync(join(tmpdir(), 'keelson-twin-'))
    run.defer(() => rmSync(dir, { recursive: true, force: true }))
    const hub = await keep(run, ['unshare', '--net', '--mount', ...STAY])
    const lan = new Lan(run, dir, hub)
    lan.setZone({})
    lan.setDns('fast')
    writeFileSync(join(dir, 'nsswitch.conf'), 'hosts: files dns\n')
    await lan.#shell(hub, [
      `mount --bind '${dir}/resolv.conf' /etc/resolv.conf`,
      `mount --bind '${dir}/nsswitch.conf' /etc/nsswitch.conf`,
      'ip link add br0 address 02:00:00:00:01:00 up type bridge',
      `ip address add ${ANSWERING}/24 dev br0`,
      `ip address add ${SILENT}/24 dev br0`,
    ])
    const server = [process.execPath, NAME_SERVER, join(dir, 'zone'), ANSWERING, SILENT]
    await keep(run, [...lan.#enter(hub), ...server])
    return lan
  }

  setZone(zone: Zone): void {
    writeFileSync(join(this.dir, 'zone.new'), JSON.stringify(zone))
    renameSync(join(this.dir, 'zone.new'), join(this.dir, 'zone'))
  }

  /** Rewrites `resolv.conf`, which a running Go program reads again only every 5 s. */
  setDns(kind: keyof typeof NAME_SERVERS): void {
    const servers = NAME_SERVERS[kind].map((address) => `nameserver ${address}\n`)
    writeFileSync(join(this.dir, 'resolv.conf'), `search ${DOMAIN}\n${servers.join('')}`)
  }

  /**
   * Adds the host with this number, below 100. Returns the command that executes a program there.
   */
  async addHost(host: number): Promise<readonly string[]> {
    const pid = await keep(this.#run, ['unshare', '--net', ...STAY])
    await this.#shell(this.#hub, [
      `ip link add host${host} type veth peer name eth0 netns ${pid}`,
      `ip link set host${host} master br0 up`,
    ])
    await this.#shell(pid, [
      'ip link set lo up',
      // An address keeps its MAC, so that no ARP cache delays its next user.
      `ip link set eth0 address 02:00:00:00:00:${host} up`,
      `ip address add ${addressOf(host)}/24 dev eth0`,
    ])
    return this.#enter(pid)
  }

  /** Packets to its address then get no reply, as with a deleted pod. */
  async removeHost(host: number): Promise<void> {
    await this.#shell(this.#hub, [`ip link delete host${host}`])
  }

  #enter(pid: number): [string, ...string[]] {
    return ['nsenter', `--net=/proc/${pid}/ns/net`, `--mount=/proc/${this.#hub}/ns/mnt`]
  }

  async #shell(pid: number, lines: readonly string[]): Promise<void> {
    await runProgram([...this.#enter(pid), 'sh', '-ec', lines.join('\n')])
  }
}

/** Starts a program that ends with the run. Resolves with its pid once it has printed a line. */
function keep(run: Run, [program = '', ...args]: readonly string[]): Promise<number> {
  const child = spawn(program, args, { stdio: ['pipe', 'pipe', 'inherit'] })
  run.defer(() => child.kill('SIGKILL'))
  return new Promise((resolve, reject) => {
    child.stdout.once('data', () => resolve(Number(child.pid)))
    child.once('error', reject)
    child.once('exit', (code) => reject(new Error(`${program} ended with ${code}`)))
  })
}
