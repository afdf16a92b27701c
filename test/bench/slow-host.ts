// Gives each server a quarter of a core, and a disk whose syncs take 50 ms longer.
import { existsSync } from 'node:fs'
import { mkdtemp, readFile, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { basename, join } from 'node:path'
import { findProgram, runProgram } from '../../src/os/index.ts'
import {
  delegateControllers,
  delegatingAncestor,
  makeCgroup,
  parseHierarchies,
  removalScript,
} from '../../src/os/isolation/cgroups.ts'
import type { Contender } from '../harness/store/contender.ts'

/** With -D the server keeps the process id. strace itself stays outside of the limit. */
const DELAY = ['-Df', '--seccomp-bpf', '-o/dev/null', '--trace=fsync,fdatasync']
const INJECT = '--inject=fsync,fdatasync:delay_exit=50ms'
const LIMIT = `own=$0/$$
mkdir "$own"
if [ -e "$own/cpu.max" ]; then quota=cpu.max; else quota=cpu.cfs_quota_us; fi
echo 25000 >"$own/$quota"
echo $$ >"$own/cgroup.procs"
exec env "$@"`
/** Keelson's value files are synced by O_DSYNC, which strace would not delay. */
const VISIBLE_SYNCS = `#include <fcntl.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <unistd.h>
static ssize_t synced(int fd, ssize_t written) {
  if (written > 0 && fcntl(fd, F_GETFL) & O_DSYNC) fdatasync(fd);
  return written;
}
ssize_t write(int fd, const void *bytes, size_t count) {
  return synced(fd, syscall(SYS_write, fd, bytes, count));
}
ssize_t writev(int fd, const struct iovec *parts, int count) {
  return synced(fd, syscall(SYS_writev, fd, parts, count));
}`

/** Calls `use` with the slowed server, whose processes it must end. */
export async function onSlowHost<Result>(
  server: Contender,
  use: (slowed: Contender) => Promise<Result>,
): Promise<Result> {
  if (process.getuid?.() !== 0 || !findProgram('strace') || !findProgram('cc')) {
    throw new Error('a slow host needs root, strace and cc')
  }
  const parent = await cpuCgroup()
  const dir = await mkdtemp(join(tmpdir(), 'keelson-slow-'))
  const cgroup = join(parent, basename(dir))
  const library = join(dir, 'syncs.so')
  try {
    await runProgram(['cc', '-shared', '-fPIC', '-xc', '-o', library, '-'], {
      input: VISIBLE_SYNCS,
    })
    await makeCgroup(cgroup)
    await delegateControllers(cgroup)
    const limited = ['sh', '-ec', LIMIT, cgroup, `LD_PRELOAD=${library}`, ...server.command]
    return await use({ ...server, command: ['strace', ...DELAY, INJECT, ...limited] })
  } finally {
    await runProgram(['sh', '-c', removalScript([cgroup])])
    await rm(dir, { recursive: true })
  }
}

async function cpuCgroup(): Promise<string> {
  const read = (name: string): Promise<string> => readFile(`/proc/self/${name}`, 'utf8')
  for (const { own, mountPoint } of parseHierarchies(
    await read('cgroup'),
    await read('mountinfo'),
  )) {
    const isV1 = existsSync(join(own, 'cpu.cfs_quota_us'))
    const found = isV1 ? own : await delegatingAncestor(own, mountPoint)
    if (found !== undefined) return found
  }
  throw new Error('no cgroup here can limit the CPU')
}
