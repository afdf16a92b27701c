// The `hosts.toml` files from which containerd learns registries' mirrors and CAs. Pure.
import type { RuntimeSettings } from '../settings/runtime.ts'
import { table } from './config.ts'

/** containerd's folder for registries that have none of their own. */
const ANY = '_default'

/** The text of each registry's file, by the name of its folder. */
export function hostsFiles({
  registryMirror: mirrors = [],
  registryCa: cas = [],
}: Pick<RuntimeSettings, 'registryMirror' | 'registryCa'>): ReadonlyMap<string, string> {
  const caOf = (host: string): string | undefined => cas.findLast(([one]) => one === host)?.[1]
  const textOf = (registry: string): string => {
    const own = mirrors.filter(([one]) => one === registry)
    const chosen = own.length > 0 ? own : mirrors.filter(([one]) => one === '*')
    const tables = [...new Set(chosen.map(([, url]) => url))].map((url) => {
      const values = { capabilities: ['pull', 'resolve'], ca: caOf(new URL(url).host) }
      return table(`host.${JSON.stringify(url)}`, values)
    })
    // containerd 1.6 rejects a file without a `host` table.
    return `${table('', { ca: caOf(registry) })}${tables.join('') || '[host]\n'}`
  }
  const registries = [...mirrors, ...cas].map(([registry]) => registry)
  return new Map(registries.map((one) => [one === '*' ? ANY : one, textOf(one)]))
}
