import { readFileSync } from 'node:fs'

/** One line of a mountinfo file. */
export interface MountEntry {
  /** The file system, as `MAJOR:MINOR`. */
  readonly device: string
  /** The folder of that file system which is mounted. */
  readonly root: string
  readonly point: string
  /** The options of this mount, such as `ro`. */
  readonly options: readonly string[]
  /** The options of the file system, such as `seclabel`. */
  readonly superOptions: readonly string[]
}

/** The mounts in the text of a mountinfo file. */
export function parseMountTable(mountinfo: string): readonly MountEntry[] {
  const lines = mountinfo.split('\n').filter(Boolean)
  return lines.map((line) => {
    const [, , device = '', root = '', point = '', options = ''] = line.split(' ', 6)
    const superOptions = line.slice(line.lastIndexOf(' ') + 1).split(',')
    return {
      device,
      root: unescaped(root),
      point: unescaped(point),
      options: options.split(','),
      superOptions,
    }
  })
}

/** The mounts that this process sees. */
export function readMountTable(): readonly MountEntry[] {
  return parseMountTable(readFileSync('/proc/self/mountinfo', 'utf8'))
}

/** Whether a normalized path is a directory or lies below it. */
export function isWithin(path: string, dir: string): boolean {
  return path === dir || path.startsWith(dir.endsWith('/') ? dir : `${dir}/`)
}

function unescaped(field: string): string {
  return field.replace(/\\([0-7]{3})/g, (_, code: string) => String.fromCharCode(parseInt(code, 8)))
}
