import { mkdtemp, open, rmdir, statfs } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { untilUnchanged } from '../../../harness/until.ts'
import type { Run } from '../scenario.ts'

/** etcd allocates two log files of 64 MB in advance. */
const DISK_BYTES = 256 * 1024 * 1024
/** Keelson looks at its disk twice a second. */
const STEADY_MS = 1500

/** A small file system for each member that gets one. Only that member's namespace has it. */
export interface OwnDisk {
  /** The command line of a member on this disk. */
  mount(command: readonly string[]): string[]
  /** Waits until an idle member has allocated its space, as both stores do after their start. */
  untilAllocated(pid: number): Promise<void>
  /** Takes all space but `leftBytes` from a running member. */
  fill(pid: number, leftBytes: number): Promise<void>
}

export async function ownDisk(run: Run): Promise<OwnDisk> {
  const dir = await mkdtemp(join(tmpdir(), 'keelson-twin-disk-'))
  run.defer(() => rmdir(dir))
  const script = `mount -t tmpfs -o size=${DISK_BYTES},mode=700 twin "$0" && exec "$@"`
  return {
    mount: (command) => [
      'unshare',
      '--mount',
      'sh',
      '-c',
      script,
      dir,
      ...command,
      `--data-dir=${dir}/data`,
    ],
    untilAllocated(pid) {
      const free = async () => (await statfs(`/proc/${pid}/root${dir}`)).bavail
      return untilUnchanged('the free space stays the same', free, STEADY_MS)
    },
    async fill(pid, leftBytes) {
      const inside = `/proc/${pid}/root${dir}`
      const { bavail, blocks, bsize } = await statfs(inside)
      if (blocks * bsize !== DISK_BYTES) throw new Error(`process ${pid} has no disk of its own`)
      const file = await open(join(inside, 'filling'), 'a')
      // One write, which ends early if the member has taken some of the space meanwhile.
      await file.write(Buffer.alloc(Math.max(bavail * bsize - leftBytes, 0)))
      await file.close()
    },
  }
}

/** The command line of a member whose syncs each take `ms` longer. It keeps its process id. */
export function withSlowSyncs(command: readonly string[], ms: number): string[] {
  const calls = 'fsync,fdatasync'
  const delay = [`--trace=${calls}`, `--inject=${calls}:delay_exit=${ms}ms`]
  return ['strace', '-Df', '--seccomp-bpf', '--output=/dev/null', ...delay, ...command]
}
