// What the tests of `keelson/embed` share.
import { existsSync, readdirSync, readFileSync, readlinkSync } from 'node:fs'
import type { Test } from 'tap'
import { unlessThrown } from '../../../src/base/index.ts'
import { embed, type EmbeddedStore, type EmbedOptions } from '../../../src/embed/index.ts'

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
