import { mkdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { errorText, quote } from '../../../base/index.ts'
import { runProgram } from '../../../os/index.ts'
import type { IpAddressFamily } from '../../../base/net/addresses.ts'
import { BRIDGE, machineIp, macOf } from './addresses.ts'
import {
  cgroupOf,
  delegateControllers,
  joinCommand,
  makeCgroup,
  removalScript,
  thawScript,
  type MachineCgroupLayout,
} from '../../../os/isolation/cgroups.ts'
import { containerdConfigFile, writeContainerdConfig } from './containerd-config.ts'
import { initScript, pidFile } from './init-script.ts'
import { keepRotating } from './log-rotation.ts'
import { runIp, userFlags, type IsolationNamespaces } from '../../../os/isolation/namespaces.ts'
import { processTree } from '../../../os/index.ts'
import { describeExit } from './processes.ts'
import { ScriptProcess, withProgramDirs } from '../../../os/isolation/script-process.ts'

const NAMESPACES = ['--net', '--mount', '--uts', '--ipc', '--cgroup', '--pid']

/** Describes a machine. */
export interface LanMachineSpec {
  readonly name: string
  /** Counts from 1, and decides the address. */
  readonly index: number
  /** Undefined for containerd's default. */
  readonly sandboxImage?: string | undefined
  /** The port of a registry at the gateway's address, which mirrors every other registry. */
  readonly mirrorPort?: number | undefined
  /** A command that starts containerd by executing the words after it. */
  readonly launcher?: readonly string[] | undefined
  /** The command lines that run beside containerd, by name. Each logs to `NAME.log`. */
  readonly services: Readonly<Record<string, readonly string[]>>
  /** Shell text that mounts a disk on `lib` in its directory, which then becomes its /var/lib. */
  readonly mountDisk?: string
  /** Shell text that runs inside at each start, before the services. */
  readonly prepare?: string
  /** Called when a service or the whole machine ends by itself. */
  readonly onFailure?: (cause: string) => void
}

/** What a machine takes from its LAN. */
export interface LanMachineEnvironment {
  readonly namespaces: IsolationNamespaces
  readonly cgroups: MachineCgroupLayout
  readonly cniBinDir: string
  readonly isOffline: boolean
  readonly hasIpv6: boolean
  readonly keptDirs: readonly string[]
  /** The text of the machine's /etc/resolv.conf. */
  readonly resolvConf: string
}

interface LanMachineInitProcess {
  readonly script: ScriptProcess
  /** The pid of the machine's PID 1 on the host. */
  readonly pid: number
}

/** A set of namespaces on the LAN that runs containerd and other services, as a computer would. */
export class LanMachine {
  readonly name: string
  readonly ip: string
  /** Holds the logs and the machine's /var/lib. It has the same path inside. */
  readonly dir: string
  /** The name of its port on the LAN's bridge. */
  readonly link: string
  readonly #spec: LanMachineSpec
  readonly #host: LanMachineEnvironment
  readonly #cgroups: readonly string[]
  #joining: readonly string[] = []
  readonly #services: LanMachineSpec['services']
  #boot: LanMachineInitProcess | undefined
  #isPaused = false
  #isIsolated = false
  #lastChange: Promise<unknown> = Promise.resolve()

  constructor(spec: LanMachineSpec, dir: string, host: LanMachineEnvironment) {
    this.name = spec.name
    this.ip = machineIp(spec.index)
    this.dir = dir
    this.#spec = spec
    this.#host = host
    this.link = `veth${spec.index}`
    this.#cgroups = host.cgroups.folders.map((folder) => join(folder, spec.name))
    const containerd = [
      ...(spec.launcher ?? []),
      'containerd',
      '--config',
      containerdConfigFile(dir),
    ]
    this.#services = { containerd, ...spec.services }
  }

  get state(): 'running' | 'paused' | 'isolated' | 'stopped' {
    if (this.#boot === undefined) return 'stopped'
    if (this.#isPaused) return 'paused'
    return this.#isIsolated ? 'isolated' : 'running'
  }

  /** Its address in a family of the LAN. */
  address(family: IpAddressFamily): string {
    return machineIp(this.#spec.index, family)
  }

  /** The start of a command line that runs a program inside. Throws if the machine is stopped. */
  enter(): readonly string[] {
    if (this.#boot === undefined) throw new Error(`${this.name} is not running`)
    const user = userFlags(this.#host.namespaces.ids)
    return [
      ...this.#joining,
      'nsenter',
      `--target=${this.#boot.pid}`,
      ...user,
      ...NAMESPACES,
      ...withProgramDirs(),
    ]
  }

  /** Runs a program inside, and resolves with its output. */
  async run(argv: readonly string[], input?: string): Promise<string> {
    return runProgram([...this.enter(), ...argv], { input })
  }

  /** The host's pids of all processes of the machine, containers included. */
  async pids(): Promise<readonly number[]> {
    return this.#boot === undefined ? [] : processTree(this.#boot.script.pid)
  }

  /** Starts the machine unless it is running. */
  start(): Promise<void> {
    return this.#inTurn(async () => {
      if (this.#boot === undefined) await this.#start()
    })
  }

  /** Kills one service, which then restarts, or the whole machine, which stays down. */
  async kill(service?: string): Promise<void> {
    if (service === undefined) return this.#inTurn(() => this.#powerOff())
    if (!Object.hasOwn(this.#services, service)) {
      const known = Object.keys(this.#services).join(', ')
      throw new Error(`${this.name} has no service ${service}; its services are ${known}`)
    }
    const kill = 'read -r pid <"$0" || exit 0; kill -KILL "$pid"'
    await this.run(['sh', '-c', kill, pidFile(service)])
  }

  async restart(): Promise<void> {
    await this.kill()
    await this.start()
  }

  /** Suspends every process, containers included. The kernel still answers on the network. */
  async pause(): Promise<void> {
    await this.run(['sh', '-c', 'kill -STOP -1'])
    this.#isPaused = true
  }

  async resume(): Promise<void> {
    await this.run(['sh', '-c', 'kill -CONT -1'])
    this.#isPaused = false
  }

  /** Drops all packets between the machine and the LAN. Its link stays up. */
  isolate(): Promise<void> {
    return this.#setIsolated(true)
  }

  heal(): Promise<void> {
    return this.#setIsolated(false)
  }

  async #setIsolated(isIsolated: boolean): Promise<void> {
    if (this.#boot === undefined) throw new Error(`${this.name} is not running`)
    await this.#ip(`link set ${this.link} ${isIsolated ? 'nomaster' : `master ${BRIDGE}`}`)
    this.#isIsolated = isIsolated
  }

  #inTurn(change: () => Promise<void>): Promise<void> {
    const done = this.#lastChange.then(change)
    this.#lastChange = done.catch(() => undefined)
    return done
  }

  async #start(): Promise<void> {
    const script = await this.#spawn()
    try {
      const boot = { script, pid: Number(await script.expectLine()) }
      await this.#equip(boot, await script.expectLine())
      script.send('go')
      await script.expectLine()
      this.#boot = boot
      void this.#reportFailures(boot)
      this.#rotateLogs(boot)
    } catch (cause) {
      await script.finish()
      await this.#release()
      throw new Error(`cannot start ${this.name}: ${errorText(cause)}`, { cause })
    }
  }

  /** The kernel kills the machine when this process dies: each parent's death kills its child. */
  async #spawn(): Promise<ScriptProcess> {
    const { namespaces, cgroups, keptDirs, resolvConf, hasIpv6 } = this.#host
    const { name, ip, dir } = this
    const { hierarchies } = cgroups
    const prepare = this.#spec.prepare ?? ''
    const text = initScript({
      name,
      ip,
      ipv6: hasIpv6 ? this.address('IPv6') : undefined,
      dir,
      hierarchies,
      keptDirs,
      services: this.#services,
      mountDisk: this.#spec.mountDisk ?? '',
      prepare,
    })
    await mkdir(dir, { recursive: true })
    await writeFile(join(dir, 'init.sh'), text)
    await writeFile(join(dir, 'resolv.conf'), resolvConf)
    await Promise.all(this.#cgroups.map(makeCgroup))
    const joins = this.#cgroups.map((folder) => `echo $$ >${quote(folder)}/cgroup.procs`)
    const unshare = ['unshare', ...NAMESPACES, '--fork', '--kill-child', 'sh', join(dir, 'init.sh')]
    const enter = [...(cgroups.scope ?? []), ...namespaces.enter]
    const command = quote(...enter, 'setpriv', '--pdeathsig=KILL', ...unshare)
    return new ScriptProcess(['sh', '-ec', [...joins, `exec ${command}`].join('\n')])
  }

  async #equip({ pid }: LanMachineInitProcess, snapshotter: string): Promise<void> {
    const { namespaces, cgroups, cniBinDir, isOffline } = this.#host
    const { sandboxImage, mirrorPort } = this.#spec
    const peer = `name eth0 address ${macOf(this.ip)} netns ${pid}`
    await this.#ip(
      `link add ${this.link} type veth peer ${peer}`,
      `link set ${this.link} master ${BRIDGE} up`,
    )
    const folders = cgroups.scope === undefined ? this.#cgroups : [await cgroupOf(pid)]
    await Promise.all(folders.map(delegateControllers))
    this.#joining = await joinCommand(cgroups, pid)
    await writeContainerdConfig({
      dir: this.dir,
      ids: namespaces.ids,
      hasCgroups: cgroups.obstacle === undefined,
      isOffline,
      cniBinDir,
      snapshotter,
      sandboxImage,
      mirrorPort,
    })
  }

  #rotateLogs({ script }: LanMachineInitProcess): void {
    const running = new AbortController()
    void script.ended.then(() => running.abort())
    const files = Object.keys(this.#services).map((service) => this.#logOf(service))
    void keepRotating(files, running.signal)
  }

  #logOf(service: string): string {
    return join(this.dir, `${service}.log`)
  }

  async #reportFailures(boot: LanMachineInitProcess): Promise<void> {
    for (let line; (line = await boot.script.nextLine()) !== undefined;) {
      const [, service = '', status] = line.split(' ')
      const how = await describeExit(Number(status), this.#logOf(service))
      if (this.#boot === boot) this.#spec.onFailure?.(`${service} ${how}`)
    }
    const errors = await boot.script.ended
    await this.#inTurn(async () => {
      if (this.#boot !== boot) return
      this.#boot = undefined
      await this.#release()
      this.#spec.onFailure?.(`the machine has stopped: ${errors || 'it was killed'}`)
    })
  }

  /** The death of PID 1 ends all other processes, and with them the mounts. */
  async #powerOff(): Promise<void> {
    const boot = this.#boot
    if (boot === undefined) return
    this.#boot = undefined
    await runProgram(['sh', '-c', `kill -KILL ${boot.pid} || true\n${thawScript(this.#cgroups)}`])
    await boot.script.ended
    await this.#release()
  }

  async #release(): Promise<void> {
    this.#isPaused = false
    this.#isIsolated = false
    await Promise.all([
      // The kernel deletes the link too, but possibly after the next start needs its name.
      this.#ip(`link delete ${this.link}`).catch(() => undefined),
      runProgram(['sh', '-c', removalScript(this.#cgroups)]),
    ])
  }

  async #ip(...commands: readonly string[]): Promise<void> {
    await runIp(this.#host.namespaces, commands)
  }
}
