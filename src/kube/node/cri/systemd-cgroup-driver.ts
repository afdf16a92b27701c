import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { errorText } from '../../../base/index.ts'
import type { runProgram } from '../../../os/index.ts'
import { sliceProperties } from './cgroup-limits.ts'
import { cgroupVersion } from './cgroupfs-driver.ts'
import type { LinuxContainerResources } from './generated/messages.ts'
import type { CgroupDriver, CgroupName } from './pod-cgroups.ts'

const MANAGER = [
  'org.freedesktop.systemd1',
  '/org/freedesktop/systemd1',
  'org.freedesktop.systemd1.Manager',
]

type RunProgram = typeof runProgram

/** Manages cgroups as transient slices of systemd, which leave no file when they stop. */
export class SystemdCgroupDriver implements CgroupDriver {
  readonly version: 1 | 2
  readonly #root: string
  readonly #run: RunProgram

  constructor(root: string, run: RunProgram) {
    this.#root = root
    this.version = cgroupVersion(root)
    this.#run = run
  }

  pathOf(name: CgroupName): string {
    return name.map((_, at) => `/${sliceOf(name.slice(0, at + 1))}`).join('')
  }

  async apply(name: CgroupName, resources: LinuxContainerResources): Promise<void> {
    const settings = sliceProperties(resources, this.version)
    const values = settings.flatMap(([property, value]) => [property, 't', String(value)])
    const properties = [String(settings.length), ...values]
    const call = ['busctl', 'call', ...MANAGER]
    const slice = sliceOf(name)
    try {
      const start = ['StartTransientUnit', 'ssa(sv)a(sa(sv))', slice, 'replace']
      await this.#run([...call, ...start, ...properties, '0'])
    } catch (error) {
      if (!/already (exists|loaded)/.test(errorText(error))) throw error
      await this.#run([...call, 'SetUnitProperties', 'sba(sv)', slice, 'true', ...properties])
    }
  }

  async remove(name: CgroupName): Promise<void> {
    const hierarchy = join(this.#root, this.version === 2 ? '' : 'systemd')
    if (!existsSync(join(hierarchy, this.pathOf(name)))) return
    await this.#run(['systemctl', 'stop', sliceOf(name)])
  }
}

/**
 * On cgroup v2, systemd expects to be the only writer of the hierarchy's top. runc asks it
 * through a socket, which a stand-in for systemctl lacks.
 */
export function systemdOwnsCgroups(): boolean {
  return existsSync('/run/systemd/private') && existsSync('/sys/fs/cgroup/cgroup.controllers')
}

/** A dash in a slice's name separates it from its parent's. */
function sliceOf(name: CgroupName): string {
  return `${name.map((part) => part.replaceAll('-', '_')).join('-')}.slice`
}
