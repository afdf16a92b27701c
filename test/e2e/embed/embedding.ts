// What the tests of `keelson/embed` share.
import { existsSync, readdirSync, readFileSync, readlinkSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import type { Test } from 'tap'
import { unlessThrown } from '../../../src/base/index.ts'
import { embed, type EmbeddedStore, type EmbedOptions } from '../../../src/store/embed/index.ts'
import { startProgram, temporaryDir } from '../../harness/processes.ts'

/** The options of a test that looks at a process's threads or descriptors. */
export const NEEDS_PROC = { skip: !existsSync('/proc/self/fd') && 'needs /proc' }

/** Embeds a member in the test's process, until the test ends. */
export function embedIn(t: Test, options: EmbedOptions): Promise<EmbeddedStore> {
  const ending = new AbortController()
  const starting = embed({ signal: ending.signal, ...options })
  t.teardown(async () => {
    // After a failed test, the member may still wait for a majority.
    ending.abort()
    await (await starting.catch(() => undefined))?.close()
  })
  return starting
}

/** The ids of a process's threads that run a member. */
export function memberThreads(pid: number): readonly string[] {
  const nameOf = (id: string): string => readFileSync(`/proc/${pid}/task/${id}/comm`, 'utf8')
  return readdirSync(`/proc/${pid}/task`).filter(
    (id) => unlessThrown(() => nameOf(id)) === 'keelson\n',
  )
}

/** What the descriptors of a process refer to, such as a path or `socket:[123]`. */
export function descriptorsOf(pid: number): readonly string[] {
  const targetOf = (fd: string): string => readlinkSync(`/proc/${pid}/fd/${fd}`)
  return readdirSync(`/proc/${pid}/fd`).flatMap((fd) => unlessThrown(() => targetOf(fd)) ?? [])
}

/** The files below `dir` that the test's process has open. */
export function openFilesIn(dir: string): readonly string[] {
  return descriptorsOf(process.pid).filter((path) => path.startsWith(dir))
}

/** Checks that a program opens and closes a member `rounds` times, and keeps no thread of it. */
export async function checkReopening(t: Test, rounds: number, isBusy: boolean): Promise<void> {
  const script = fileURLToPath(new URL('./reopen-program.ts', import.meta.url))
  const core = [
    '-c',
    /Cpus_allowed_list:\s*(\d+)/.exec(readFileSync('/proc/self/status', 'utf8'))?.[1] ?? '0',
  ]
  if (isBusy) startProgram(t, 'taskset', [...core, 'sh', '-c', 'while :; do :; done'])
  const line = [process.execPath, script, temporaryDir(t), String(rounds)]
  const program = isBusy
    ? startProgram(t, 'taskset', [...core, ...line])
    : startProgram(t, 'env', line)
  t.same(await program.exited, { code: 0, signal: null }, program.stderr)
  const counts: number[] = JSON.parse(program.stdout)
  t.equal(counts.length, rounds)
  const [early = 0, last = 0] = [counts[4], counts.at(-1)]
  t.ok(last <= early + 1, `${early} threads after 5 rounds, and ${last} after ${rounds}`)
}
