// An operator's additions to containerd's configuration. containerd's own `imports` would replace
// the whole section of a plugin before version 2.
import { readdir, readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { errorText, UsageError } from '../../base/index.ts'
import { ifExists } from '../../os/index.ts'

/** The folder of the files. */
export const DROP_IN_DIR = '/etc/keelson/containerd.d'

const CRI = 'io.containerd.grpc.v1.cri'
/** Keelson finds its containerd, and that its images, by these. */
const FIXED = ['version', 'root', 'state', 'grpc.address', `plugins.${CRI}.containerd.snapshotter`]

type ContainerdTomlTable = Readonly<Record<string, unknown>>

/** Merges the files `*.toml` of a folder into a configuration, in the order of their names. */
export async function withDropIns(text: string, dir: string = DROP_IN_DIR): Promise<string> {
  const names = ((await ifExists(readdir(dir))) ?? []).filter((name) => /^[^.].*\.toml$/.test(name))
  if (names.length === 0) return text
  const { parse, stringify } = await import('smol-toml')
  const read = (toml: string): ContainerdTomlTable =>
    parse(toml.replace(/^\uFEFF/, ''), { integersAsBigInt: true })
  let config = read(text)
  for (const file of names.toSorted().map((name) => join(dir, name))) {
    try {
      config = merged(config, read(await readFile(file, 'utf8')), '')
    } catch (error) {
      // The further lines quote the file, which may hold a password.
      const { line } = error as { readonly line?: number }
      throw new UsageError(`${file}${line ? `:${line}` : ''}: ${errorText(error).split('\n')[0]}`)
    }
  }
  return stringify(config, { numbersAsFloat: true })
}

function merged(
  base: ContainerdTomlTable,
  changes: ContainerdTomlTable,
  prefix: string,
): ContainerdTomlTable {
  const entries = Object.entries(changes).map(([key, value]) => {
    const old = Object.hasOwn(base, key) ? base[key] : undefined
    const path = prefix + key
    if (isTable(old) && !isTable(value)) throw new Error(`${path} must be a table`)
    if (FIXED.includes(path) && value !== old)
      throw new Error(`${path} cannot be changed: Keelson needs the value ${String(old)}`)
    return [key, isTable(old) && isTable(value) ? merged(old, value, `${path}.`) : value] as const
  })
  return { ...base, ...Object.fromEntries(entries) }
}

function isTable(value: unknown): value is ContainerdTomlTable {
  return typeof value === 'object' && !Array.isArray(value)
}
