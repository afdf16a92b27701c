// A virtual machine under QEMU's software emulation, with one CPU. No packet can leave it but to
// one other such machine.
import { once } from 'node:events'
import { connect } from 'node:net'
import { resolve } from 'node:path'
import { createInterface } from 'node:readline'
import type { Test } from 'tap'
import { runProgram } from '../../../src/os/index.ts'
import { startProgram } from '../../harness/processes.ts'
import type { Program } from '../../harness/program.ts'
import { until } from '../../harness/until.ts'

const PC = { architecture: 'x86_64', hardware: { cpu: 'Westmere' }, tty: 'ttyS0' }
/** Their files are made by `.ci/tools vm`, `vm-arm64` and `vm-pair`. */
const SYSTEMS = {
  'debian-12': { ...PC, disk: 'vm/disk.img', boot: 'vm/root' },
  'debian-12-arm64': {
    architecture: 'aarch64',
    // The CPU of a Raspberry Pi 4.
    hardware: { machine: 'virt', cpu: 'cortex-a72' },
    tty: 'ttyAMA0',
    disk: 'vm-arm64/disk.img',
    boot: 'vm-arm64',
  },
  m1: { ...PC, disk: 'vm-pair/m1.img', boot: 'vm-pair/root' },
  m2: { ...PC, disk: 'vm-pair/m2.img', boot: 'vm-pair/root' },
}
/** With random addresses, QEMU would translate a program's code again for each process. */
const FOR_SPEED = 'mitigations=off norandmaps init_on_alloc=0'
const BOOT_MS = 1_200_000
const SCRIPT_S = 1800
const REPLY_MS = 60_000
/** A guest that is busy on a busy host may not get to its agent for minutes. */
const STATUS_MS = 1_800_000
const POLL_MS = 500
const BOOT_ID = 'cat /proc/sys/kernel/random/boot_id'

/** A network card whose frames go to another machine's socket. */
interface Cable {
  readonly macAddress: string
  readonly ownSocket: string
  readonly peerSocket: string
}

interface VmOptions {
  readonly system?: keyof typeof SYSTEMS
  readonly memoryMb?: number
  /** The size of an empty third disk, which the system may use for swap. */
  readonly swapMb?: number
  readonly cable?: Cable
  /**
   * Whether the machine's clock counts 1 ns for each instruction. By the real clock, emulation is
   * so slow that requests time out under load, and their retries take all of the CPU.
   */
  readonly countsInstructions?: boolean
  /**
   * How many real seconds a second of the machine's clock takes. It serves the same purpose, and
   * keeps the clocks of two machines together.
   */
  readonly slowdown?: number
}

interface Status {
  readonly exited: boolean
  readonly exitcode?: number
  readonly 'out-data'?: string
  readonly 'err-data'?: string
}

/** Commands reach the machine through QEMU's guest agent. Its disk keeps no write. */
export class Vm {
  readonly #socket: string
  readonly #qemu: Program | undefined

  constructor(socket: string, qemu?: Program) {
    this.#socket = socket
    this.#qemu = qemu
  }

  /**
   * The machine has the folder `files` at /mnt, and writes its console to the file `log`. Its guest
   * agent listens on `FILES.sock`.
   */
  static async start(t: Test, files: string, log: string, setup: VmOptions = {}): Promise<Vm> {
    const {
      system = 'debian-12',
      memoryMb = 4096,
      swapMb,
      cable,
      countsInstructions,
      slowdown,
    } = setup
    const { architecture, hardware, tty, disk, boot } = SYSTEMS[system]
    const socket = `${files}.sock`
    const disks = [resolve('.cache', disk), `${files}.img`]
    await runProgram(['mke2fs', '-q', '-F', '-t', 'ext4', '-d', files, `${files}.img`, '2G'])
    if (swapMb !== undefined) {
      await runProgram(['truncate', `--size=${swapMb}M`, `${files}.swap`])
      disks.push(`${files}.swap`)
    }
    const options = {
      accel: 'tcg,tb-size=1024',
      ...hardware,
      ...(countsInstructions && { icount: 'shift=0' }),
      m: `${memoryMb}`,
      display: 'none',
      nic: 'none',
      ...(cable && { netdev: cableBackend(cable) }),
      serial: `file:${log}`,
      kernel: resolve('.cache', boot, 'vmlinuz'),
      initrd: resolve('.cache', boot, 'initrd.img'),
      append: `root=/dev/vda rw console=${tty} net.ifnames=0 ${FOR_SPEED}`,
      chardev: `socket,id=agent,path=${socket},server=on,wait=off`,
    }
    const devices = [
      'virtio-rng-pci',
      'virtio-serial-pci',
      'virtserialport,chardev=agent,name=org.qemu.guest_agent.0',
      ...(cable ? [`virtio-net-pci,netdev=cable,mac=${cable.macAddress},romfile=`] : []),
    ]
    const args = [
      '-nodefaults',
      ...Object.entries(options).flatMap(([name, value]) => [`-${name}`, value]),
      ...disks.flatMap((file) => ['-drive', `file=${file},format=raw,if=virtio,snapshot=on`]),
      ...devices.flatMap((device) => ['-device', device]),
    ]
    const env = { ...process.env, ...(slowdown && slowClock(slowdown)) }
    const qemu = startProgram(t, `qemu-system-${architecture}`, args, { env })
    const vm = new Vm(socket, qemu)
    await vm.#awaitBoot('')
    return vm
  }

  /** Runs a bash script as root. Resolves with its output, or rejects at its first failure. */
  async run(script: string, statusMs = STATUS_MS): Promise<string> {
    const { pid } = await this.#call<{ pid: number }>('guest-exec', {
      path: 'timeout',
      arg: [`${SCRIPT_S}`, 'bash', '-eo', 'pipefail', '-c', `. /mnt/environment\n${script}`],
      'capture-output': true,
    })
    const exitStatus = async () => {
      const status = await this.#call<Status>('guest-exec-status', { pid }, statusMs)
      return status.exited && status
    }
    // Each question costs the guest's time.
    const status = await until('the script ends', exitStatus, Infinity, 4 * POLL_MS)
    const [output = '', errors = ''] = [status['out-data'], status['err-data']].map((data = '') =>
      Buffer.from(data, 'base64').toString().trim(),
    )
    if (status.exitcode === 0) return output
    throw new Error(`${script}\nended with ${status.exitcode}: ${output}\n${errors}`)
  }

  async reboot(): Promise<void> {
    const before = await this.run(BOOT_ID)
    await this.run('systemd-run --on-active=3 --timer-property=AccuracySec=1 systemctl reboot')
    await this.#awaitBoot(before)
  }

  async #awaitBoot(earlierId: string): Promise<void> {
    const hasBooted = async (): Promise<boolean> => {
      if (this.#qemu?.ending !== undefined) throw new Error(`QEMU ended: ${this.#qemu.stderr}`)
      return (await this.run(BOOT_ID, REPLY_MS).catch(() => earlierId)) !== earlierId
    }
    await until('the machine boots', hasBooted, BOOT_MS, 4 * POLL_MS)
    await this.run(`[ -d /run/systemd/system ] || exit 0
      systemctl is-system-running --wait || { systemctl --failed; false; }`)
  }

  /** Each call has a connection of its own, so that a reboot leaves no state here. */
  async #call<Reply>(execute: string, args: object, timeoutMs = REPLY_MS): Promise<Reply> {
    const socket = connect(this.#socket)
    const signal = AbortSignal.timeout(timeoutMs)
    try {
      await once(socket, 'connect')
      const id = Math.random()
      socket.write(`${JSON.stringify({ execute, arguments: args, id })}\n`)
      for await (const line of createInterface({ input: socket, signal })) {
        const reply = JSON.parse(line) as { id?: number; return: Reply; error?: { desc: string } }
        if (reply.id !== id) continue
        if (reply.error !== undefined) throw new Error(reply.error.desc)
        return reply.return
      }
      throw new Error(`the guest agent does not answer ${execute}`)
    } finally {
      socket.destroy()
    }
  }
}

/** The variables that slow down QEMU's clock, from which all of the machine's clocks follow. */
function slowClock(slowdown: number): Record<string, string> {
  return { LD_PRELOAD: resolve('.cache/bin/libfaketimeMT.so.1'), FAKETIME: `+0 x${1 / slowdown}` }
}

function cableBackend({ ownSocket, peerSocket }: Cable): string {
  const ends = `local.type=unix,local.path=${ownSocket},remote.type=unix,remote.path=${peerSocket}`
  return `dgram,id=cable,${ends}`
}
