import { existsSync, rmSync, writeFileSync } from 'node:fs'
import { readdir, readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { KeyedLock, sleep, type Clock } from '../../../base/index.ts'
import { CsiError } from '../../csi-protocol/driver.ts'
import { hasCode, ifExists, textOrEmpty } from '../../../os/index.ts'

/** A process freezes when its system call ends, and a write to a busy disk takes a while. */
const FREEZE_TIMEOUT_MS = 10_000
/** The kernel does not announce that a v1 cgroup has frozen. */
const POLL_MS = 2
/** The cgroups above those of pods, under the names of both cgroup drivers. */
const PARENT = /^(kubepods|burstable|besteffort)$|^kubepods(-burstable|-besteffort)?\.slice$/

const V1 = { file: 'freezer.state', on: 'FROZEN', off: 'THAWED', state: 'freezer.state' }
const V2 = { file: 'cgroup.freeze', on: '1', off: '0', state: 'cgroup.events' }
const IS_FROZEN = /^(FROZEN|frozen 1)$/m

/** Suspends all processes of pods by their cgroups. The processes get no signal. */
export class PodCgroupFreezer {
  readonly #clock: Clock
  readonly #journal: string
  readonly #root: string
  readonly #files: typeof V1
  /** A pod may have several volumes, and the end of one copy must not thaw it for another. */
  readonly #turns = new KeyedLock()

  /** `journal` lists the frozen cgroups, so that a later process can thaw them. */
  constructor(clock: Clock, journal: string, cgroupRoot = '/sys/fs/cgroup') {
    const isUnified = existsSync(join(cgroupRoot, 'cgroup.controllers'))
    this.#clock = clock
    this.#journal = journal
    this.#root = isUnified ? cgroupRoot : join(cgroupRoot, 'freezer')
    this.#files = isUnified ? V2 : V1
  }

  /** Runs `work` while the pods are frozen. Rejects unless they were so from start to end. */
  whileFrozen<Result>(podUids: readonly string[], work: () => Promise<Result>): Promise<Result> {
    if (podUids.length === 0) return work()
    return this.#turns.hold(['the freezer'], async () => {
      const cgroups = await Promise.all(podUids.map((uid) => this.#cgroupOf(uid)))
      await writeFile(this.#journal, cgroups.join('\n'))
      // An agent that is stopped leaves its pods running, and no other agent may follow it.
      const thaw = (): void => this.thaw()
      process.once('exit', thaw)
      try {
        await this.#freeze(cgroups)
        const result = await work()
        if (await this.#areFrozen(cgroups)) return result
        throw new CsiError('Aborted', 'another program thawed a pod during the copy')
      } finally {
        process.off('exit', thaw)
        thaw()
      }
    })
  }

  /** Thaws what this process or an earlier one has frozen. */
  thaw(): void {
    const { file, off } = this.#files
    for (const cgroup of textOrEmpty(this.#journal).split('\n').filter(Boolean)) {
      try {
        writeFileSync(join(cgroup, file), off, { flag: 'r+' })
      } catch (error) {
        if (!hasCode(error, 'ENOENT')) throw error
      }
    }
    rmSync(this.#journal, { force: true })
  }

  async #freeze(cgroups: readonly string[]): Promise<void> {
    const { file, on } = this.#files
    for (const deadline = this.#clock.now() + FREEZE_TIMEOUT_MS; this.#clock.now() < deadline;) {
      // Under v1 a process that forks at the wrong moment is caught only by the next write.
      for (const cgroup of cgroups) await writeFile(join(cgroup, file), on)
      if (await this.#areFrozen(cgroups)) return
      await sleep(this.#clock, POLL_MS)
    }
    throw new CsiError('Aborted', 'a pod that uses the volume did not freeze in time')
  }

  async #areFrozen(cgroups: readonly string[]): Promise<boolean> {
    const states = cgroups.map((cgroup) => readFile(join(cgroup, this.#files.state), 'utf8'))
    return (await Promise.all(states)).every((state) => IS_FROZEN.test(state))
  }

  async #cgroupOf(uid: string): Promise<string> {
    const found = await findPodCgroup(this.#root, uid)
    if (found !== undefined) return found
    const cause = `the pod ${uid} can write the volume and has no cgroup to freeze`
    throw new CsiError('FailedPrecondition', `${cause}; the copy is made when the pod has stopped`)
  }
}

async function findPodCgroup(dir: string, uid: string): Promise<string | undefined> {
  const names = (await ifExists(readdir(dir))) ?? []
  const slice = `-pod${uid.replaceAll('-', '_')}.slice`
  const own = names.find((name) => name === `pod${uid}` || name.endsWith(slice))
  if (own !== undefined) return join(dir, own)
  for (const parent of names.filter((name) => PARENT.test(name))) {
    const found = await findPodCgroup(join(dir, parent), uid)
    if (found !== undefined) return found
  }
  return undefined
}
