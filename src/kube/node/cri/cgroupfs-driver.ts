import { existsSync, readdirSync } from 'node:fs'
import { mkdir, readdir, readFile, rmdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { sleep, type Clock } from '../../../base/index.ts'
import { cgroupSettings } from './cgroup-limits.ts'
import type { LinuxContainerResources } from './generated/messages.ts'
import type { CgroupDriver, CgroupName } from './pod-cgroups.ts'

/** A killed process leaves its cgroup within moments. */
const EXIT_DELAYS_MS = [5, 20, 100, 500]

/** 2 if `root` is the unified hierarchy, else 1. */
export function cgroupVersion(root: string): 1 | 2 {
  return existsSync(join(root, 'cgroup.controllers')) ? 2 : 1
}

/** Manages cgroups through their file system. */
export class CgroupfsDriver implements CgroupDriver {
  readonly version: 1 | 2
  readonly #root: string
  readonly #clock: Clock
  readonly #hierarchies: readonly string[]

  constructor(root: string, clock: Clock) {
    this.#root = root
    this.#clock = clock
    this.version = cgroupVersion(root)
    const mounts = readdirSync(root, { withFileTypes: true }).filter((one) => one.isDirectory())
    this.#hierarchies = this.version === 2 ? [root] : mounts.map(({ name }) => join(root, name))
  }

  pathOf(name: CgroupName): string {
    return `/${name.join('/')}`
  }

  /** Under v1 it creates the cgroup where it sets a limit, and runc in the other hierarchies. */
  async apply(name: CgroupName, resources: LinuxContainerResources): Promise<void> {
    if (this.version === 2) await this.#delegate(name)
    for (const [file, value] of cgroupSettings(resources, this.version)) {
      const hierarchy = this.version === 2 ? '' : file.slice(0, file.indexOf('.'))
      const dir = join(this.#root, hierarchy, ...name)
      if (!existsSync(dir)) await mkdir(dir, { recursive: true })
      await writeFile(join(dir, file), String(value))
    }
  }

  async remove(name: CgroupName): Promise<void> {
    const dirs = this.#hierarchies.map((hierarchy) => join(hierarchy, ...name))
    await Promise.all(dirs.filter((dir) => existsSync(dir)).map((dir) => this.#removeTree(dir)))
  }

  /** Under v2 a cgroup has a controller's files only if each ancestor passes the controller on. */
  async #delegate(name: CgroupName): Promise<void> {
    for (let depth = 0; depth < name.length; depth++) {
      const dir = join(this.#root, ...name.slice(0, depth))
      await mkdir(dir, { recursive: true })
      await writeFile(join(dir, 'cgroup.subtree_control'), '+cpu +memory')
    }
  }

  async #removeTree(dir: string): Promise<void> {
    for (const delayMs of EXIT_DELAYS_MS) {
      if (await tryRemove(dir)) return
      const children = (await readdir(dir, { withFileTypes: true })).filter((one) =>
        one.isDirectory(),
      )
      await Promise.all(children.map(({ name }) => this.#removeTree(join(dir, name))))
      if (await killMembers(dir)) await sleep(this.#clock, delayMs)
    }
    await rmdir(dir)
  }
}

/** False if the cgroup still has children or processes. */
function tryRemove(dir: string): Promise<boolean> {
  return rmdir(dir).then(
    () => true,
    (error: NodeJS.ErrnoException) => error.code === 'ENOENT',
  )
}

/** Whether the cgroup had any process. */
async function killMembers(dir: string): Promise<boolean> {
  const pids = (await readFile(join(dir, 'cgroup.procs'), 'utf8')).split('\n').filter(Boolean)
  // A process outside this PID namespace is listed as 0, and killing 0 would end the agent.
  for (const pid of pids.map(Number).filter((one) => one > 0)) {
    try {
      process.kill(pid, 'SIGKILL')
    } catch {
      // It has ended since the list was read.
    }
  }
  return pids.length > 0
}
