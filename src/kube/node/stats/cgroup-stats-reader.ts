// Reads cgroups of both versions. In its cgroup namespace, `/` is a local node's own cgroup.
import { join } from 'node:path'
import { cgroupVersion } from '../cri/cgroupfs-driver.ts'
import { CGROUP_ROOT } from '../cri/pod-cgroups.ts'
import { fieldOf, textOf } from '../upkeep/machine.ts'

/** Under v1 "no limit" is the largest multiple of a page. */
const NO_LIMIT = 2 ** 62
/** `cpuacct.stat` counts in USER_HZ. */
const TICKS_PER_SECOND = 100

/** The memory of a cgroup, in bytes. */
export interface CgroupMemory {
  readonly usage: number
  /** The usage without the file cache that the kernel would give up first. */
  readonly workingSet: number
  readonly rss: number
  readonly cache: number
  readonly limit: number | undefined
  readonly pageFaults: number
  readonly majorPageFaults: number
}

/** What a cgroup has read from a block device, and written to it. */
export interface CgroupBlockIoStats {
  readonly device: string
  readonly readBytes: number
  readonly writtenBytes: number
  readonly reads: number
  readonly writes: number
}

/** The metrics that only Prometheus gets. */
export interface CgroupDetailStats {
  readonly userSeconds: number
  readonly systemSeconds: number
  /** Undefined without a CPU limit. */
  readonly quotaMicros: number | undefined
  readonly periodMicros: number
  readonly periods: number
  readonly throttledPeriods: number
  readonly throttledSeconds: number
  readonly swap: number
  readonly oomKills: number
  readonly threads: number
  readonly io: readonly CgroupBlockIoStats[]
}

/** The cgroups of a node, by paths such as `/kubepods/podUID`. */
export class CgroupStatsReader {
  readonly #root: string
  readonly #isV2: boolean

  constructor(root = '/') {
    this.#root = root
    this.#isV2 = cgroupVersion(join(root, CGROUP_ROOT)) === 2
  }

  /** The CPU time in nanoseconds. Undefined if the cgroup is gone. */
  cpuNs(path: string): number | undefined {
    const text = this.#read(path, this.#isV2 ? 'cpu.stat' : 'cpuacct.usage')
    if (text === '') return undefined
    return this.#isV2 ? fieldOf(text, 'usage_usec') * 1000 : Number(text)
  }

  /** Undefined if the cgroup is gone. */
  memory(path: string): CgroupMemory | undefined {
    const stat = this.#read(path, 'memory.stat')
    if (stat === '') return undefined
    const field = (name: string, v1Name = name): number =>
      fieldOf(stat, this.#isV2 ? name : `total_${v1Name}`)
    const rss = field('anon', 'rss')
    const cache = field('file', 'cache')
    // A machine's root cgroup has no `memory.current`.
    const counted = this.#read(path, this.#isV2 ? 'memory.current' : 'memory.usage_in_bytes')
    const usage = counted === '' ? rss + cache : Number(counted)
    const limit = Number(this.#read(path, this.#isV2 ? 'memory.max' : 'memory.limit_in_bytes'))
    return {
      usage,
      workingSet: Math.max(0, usage - field('inactive_file')),
      rss,
      cache,
      limit: limit > 0 && limit < NO_LIMIT ? limit : undefined,
      pageFaults: field('pgfault'),
      majorPageFaults: field('pgmajfault'),
    }
  }

  /** A metric whose controller is missing is 0. */
  details(path: string): CgroupDetailStats {
    const read = (file: string): string => this.#read(path, file)
    const isV2 = this.#isV2
    const cpu = read('cpu.stat')
    const seconds = (mode: string): number =>
      isV2
        ? fieldOf(cpu, `${mode}_usec`) / 1e6
        : fieldOf(read('cpuacct.stat'), mode) / TICKS_PER_SECOND
    const [quota = 0, periodMicros = 0] = (
      isV2 ? read('cpu.max').split(' ') : [read('cpu.cfs_quota_us'), read('cpu.cfs_period_us')]
    ).map(Number)
    return {
      userSeconds: seconds('user'),
      systemSeconds: seconds('system'),
      quotaMicros: quota > 0 ? quota : undefined,
      periodMicros,
      periods: fieldOf(cpu, 'nr_periods'),
      throttledPeriods: fieldOf(cpu, 'nr_throttled'),
      throttledSeconds: fieldOf(cpu, 'throttled_usec') / 1e6 + fieldOf(cpu, 'throttled_time') / 1e9,
      swap: isV2 ? Number(read('memory.swap.current')) : fieldOf(read('memory.stat'), 'total_swap'),
      oomKills: fieldOf(read(isV2 ? 'memory.events' : 'memory.oom_control'), 'oom_kill'),
      threads: Number(read('pids.current')),
      io: isV2 ? this.#ioV2(path) : this.#ioV1(path),
    }
  }

  /** A process of the cgroup. One outside this PID namespace is listed as 0. */
  firstPid(path: string): number | undefined {
    return Number(this.#read(path, 'cgroup.procs', 'memory').split('\n', 1)[0]) || undefined
  }

  #ioV2(path: string): readonly CgroupBlockIoStats[] {
    const lines = this.#read(path, 'io.stat').matchAll(/^(\d+:\d+) (.*rbytes=.*)$/gm)
    return [...lines].map(([, id = '', pairs = '']) => {
      const fields = pairs.replaceAll(' ', '\n').replaceAll('=', ' ')
      return {
        device: this.#deviceName(id),
        readBytes: fieldOf(fields, 'rbytes'),
        writtenBytes: fieldOf(fields, 'wbytes'),
        reads: fieldOf(fields, 'rios'),
        writes: fieldOf(fields, 'wios'),
      }
    })
  }

  #ioV1(path: string): readonly CgroupBlockIoStats[] {
    const bytes = this.#read(path, 'blkio.throttle.io_service_bytes_recursive')
    const counts = this.#read(path, 'blkio.throttle.io_serviced_recursive')
    return [...bytes.matchAll(/^(\d+:\d+) Total [1-9]/gm)].map(([, id = '']) => ({
      device: this.#deviceName(id),
      readBytes: fieldOf(bytes, `${id} Read`),
      writtenBytes: fieldOf(bytes, `${id} Write`),
      reads: fieldOf(counts, `${id} Read`),
      writes: fieldOf(counts, `${id} Write`),
    }))
  }

  #deviceName(id: string): string {
    const uevent = textOf(join(this.#root, 'sys/dev/block', id, 'uevent'))
    const [, name] = /^DEVNAME=(.+)$/m.exec(uevent) ?? []
    return name === undefined ? id : `/dev/${name}`
  }

  #read(path: string, file: string, controller = file.slice(0, file.indexOf('.'))): string {
    return textOf(join(this.#root, CGROUP_ROOT, this.#isV2 ? '' : controller, path, file))
  }
}

/** The cgroup that containerd gives a container or a sandbox, below that of its pod. */
export function childCgroup(pod: string, id: string): string {
  return pod.endsWith('.slice') ? `${pod}/cri-containerd-${id}.scope` : `${pod}/${id}`
}
