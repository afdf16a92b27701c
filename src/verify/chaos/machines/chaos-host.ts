import { mkdir, readFile, writeFile } from 'node:fs/promises'
import { dirname, join, relative } from 'node:path'
import { pathToFileURL } from 'node:url'
import { packageFile } from '../../../base/packages/index.ts'
import { quote } from '../../../base/index.ts'
import { runProgram } from '../../../os/index.ts'
import { CONSOLE_COMMAND } from '../../../console/process/setup.ts'
import { CONTROL_PLANE_COMMAND } from '../../../kube/control-plane/process/messages.ts'
import { NODE_COMMAND } from '../../../machines/layout/machine.ts'
import { MAIN } from '../../../os/program/program-path.ts'
import type { NamespaceLan } from '../../../local/up/lan/namespace-lan.ts'
import type { LanMachine } from '../../../local/up/lan/lan-machine.ts'
import { withProgramDirs } from '../../../os/isolation/script-process.ts'
import { CLOCK_FILE } from '../faults/clock-file.ts'
import { dropUnsyncedCommand, makeDisk, mountDiskScript } from './disk.ts'
import { DEFAULT_ENVIRONMENT, NO_RESTARTS, ownEtcScript, SYSTEMCTL } from './service-manager.ts'

/** Where a host's disk is mounted. */
export const DISK_MOUNT = '/var/lib'

/** Keelson's folder on that disk. It holds the store, the images and the volumes. */
export const DISK = '/var/lib/keelson'

const DISK_BYTES = 2 ** 31
const SHIFTED_CLOCK = pathToFileURL(
  packageFile('dist/src/verify/chaos/faults/shifted-clock.js'),
).href

/** The store and the agent tell by this id whether unsynced writes may have been lost. */
const NEW_BOOT_ID = `cat /proc/sys/kernel/random/uuid >/run/boot_id
mount --bind /run/boot_id /proc/sys/kernel/random/boot_id`

/**
 * Suspends the machine's processes, except those whose parent is outside. nsenter would stop with
 * its child and never reap it, and the machine could then not end.
 */
const SUSPEND = `kill -STOP $(grep -sL '^PPid:.0$' /proc/[0-9]*/status | cut -d/ -f3) || true`

/** How the command line of each process of Keelson looks. */
const PROGRAMS = {
  service: /^keelson join|^\S+ \S+ (init|join) --config=/,
  controlPlane: new RegExp(` ${CONTROL_PLANE_COMMAND}$`),
  console: new RegExp(` ${CONSOLE_COMMAND}$`),
  agent: new RegExp(` ${NODE_COMMAND}$`),
  containerd: new RegExp(`^\\S*containerd --config ${DISK}/`),
}

/** A process that Keelson runs on a machine. The service also runs the member, if there is one. */
export type ChaosHostProgram = keyof typeof PROGRAMS

/** A process of a machine, with its pid on this host. */
export interface ChaosHostProcess {
  readonly pid: number
  readonly line: string
  readonly program: ChaosHostProgram | undefined
}

/** Describes a host. */
export interface ChaosHostSpec {
  readonly name: string
  /** Counts from 1, and decides the address. */
  readonly index: number
  readonly diskBytes: number
  /** Whether a service that crashes stays down, so that a test cannot overlook the crash. */
  readonly staysDown?: boolean
  /** The URLs of modules that each Node process of its service imports first. */
  readonly preloads?: readonly string[]
  /** For the host's own containerd, which runs beside Keelson's. */
  readonly sandboxImage?: string | undefined
  /**
   * Another distribution: its root folder, and shell text that mounts its programs at each boot.
   */
  readonly system?: { readonly root: string; readonly mountPrograms: string } | undefined
}

/** A machine in namespaces with a disk of its own, on which `--install` works. */
export class ChaosHost {
  readonly name: string
  readonly machine: LanMachine
  /** The shell assignment of the PATH of its commands. */
  readonly #setPath: string

  private constructor(machine: LanMachine, setPath: string) {
    this.name = machine.name
    this.machine = machine
    this.#setPath = setPath
  }

  /** Starts a numbered host whose clock can be shifted. */
  static start(
    lan: NamespaceLan,
    index: number,
    preloads: readonly string[],
    diskBytes: number = DISK_BYTES,
  ): Promise<ChaosHost> {
    const name = `machine-${index}`
    return ChaosHost.create(lan, { name, index, diskBytes, preloads: [SHIFTED_CLOCK, ...preloads] })
  }

  /** Makes a host with an empty disk, and boots it. */
  static async create(lan: NamespaceLan, spec: ChaosHostSpec): Promise<ChaosHost> {
    const { name, index, preloads = [], sandboxImage, system } = spec
    const dir = lan.dirOf(name)
    const systemctl = join(dir, 'bin/systemctl')
    await mkdir(dirname(systemctl), { recursive: true })
    await writeFile(systemctl, SYSTEMCTL, { mode: 0o755 })
    await writeFile(join(dir, 'clock'), '0')
    await makeDisk(diskIn(dir), spec.diskBytes)
    const imports = preloads.map((url) => `--import=${url}`).join(' ')
    const variables = [`NODE_OPTIONS=${quote(imports)}`, `${CLOCK_FILE}=${quote(`${dir}/clock`)}`]
    const setPath = `PATH=${quote(dirname(systemctl))}:${system ? '/usr/sbin:/usr/bin' : '$PATH'}`
    const prepare = `${NEW_BOOT_ID}
${system?.mountPrograms ?? ''}
${ownEtcScript(system?.root ?? '')}
printf '%s\\n' ${quote(...variables)} >${DEFAULT_ENVIRONMENT}
${spec.staysDown ? `touch ${NO_RESTARTS}` : ''}
${setPath} ${quote(systemctl)} boot`
    const mountDisk = mountDiskScript(diskIn(dir), join(dir, 'lib'))
    const machine = await lan.addMachine({
      name,
      index,
      sandboxImage,
      services: {},
      mountDisk,
      prepare,
    })
    return new ChaosHost(machine, setPath)
  }

  get isOn(): boolean {
    return this.machine.state !== 'stopped'
  }

  /** Runs shell text, whose arguments start at `$1`, and resolves with its output. */
  async shell(script: string, ...args: readonly string[]): Promise<string> {
    return (
      await this.machine.run(['sh', '-ec', `${this.#setPath}\n${script}`, 'sh', ...args])
    ).trim()
  }

  /** Runs a command of the build whose `main.js` is `program`. */
  keelson(args: readonly string[], program: string = MAIN): Promise<string> {
    return this.shell('exec "$@"', process.execPath, program, ...args)
  }

  /** All its processes, those of containers too. */
  async processes(): Promise<readonly ChaosHostProcess[]> {
    const read = async (pid: number): Promise<ChaosHostProcess> => {
      const words = await readFile(`/proc/${pid}/cmdline`, 'utf8').catch(() => '')
      const line = words.replaceAll('\0', ' ').trim()
      const found = Object.entries(PROGRAMS).find(([, pattern]) => pattern.test(line))
      return { pid, line, program: found?.[0] as ChaosHostProgram | undefined }
    }
    return Promise.all((await this.machine.pids()).map(read))
  }

  /** The others hear nothing more from it, and its disk loses what was not synced. */
  async cutPower(): Promise<void> {
    await this.machine.isolate()
    try {
      // A process that ran on would see I/O errors, which no real power cut lets it act on.
      await this.shell(
        `${SUSPEND}\nexec "$@"`,
        ...dropUnsyncedCommand(DISK_MOUNT, diskIn(this.machine.dir)),
      )
    } finally {
      await this.machine.kill()
    }
  }

  /** Copies a file or a folder of its disk to a path outside, also while the power is off. */
  async copyOut(path: string, target: string): Promise<void> {
    const { dir } = this.machine
    const lib = join(dir, 'lib')
    const copy = quote('cp', '-RT', join(lib, relative(DISK_MOUNT, path)), target)
    if (this.isOn) await this.shell(copy)
    else {
      const script = `${mountDiskScript(diskIn(dir), lib)}\n${copy}`
      await runProgram(['unshare', '--mount', ...withProgramDirs(), 'sh', '-ec', script])
    }
  }

  /** Sets the wall clock of its Node processes. containerd and the pods keep the true time. */
  shiftClock(offsetMs: number): Promise<void> {
    return writeFile(join(this.machine.dir, 'clock'), String(offsetMs))
  }
}

function diskIn(dir: string): string {
  return join(dir, 'disk')
}
