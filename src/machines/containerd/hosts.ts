// The `hosts.toml` files from which containerd learns registries' mirrors and CAs. Pure.
import type { ContainerRuntimeSettings } from '../../kube/settings/runtime.ts'
import { table } from './config.ts'

/** containerd's folder for registries that have none of their own. */
const ANY = '_default'

/** The text of each registry's file, by the name of its folder. */
export function hostsFiles({
  registryMirror: mirrors = [],
  registryCa: cas = [],
  registrySkipVerify: unverified = [],
}: Partial<ContainerRuntimeSettings>): ReadonlyMap<string, string> {
  const trustOf = (host: string): Readonly<Record<string, unknown>> => ({
    ca: cas.findLast(([one]) => one === host)?.[1],
    skip_verify: unverified.includes(host) || undefined,
  })
  const textOf = (registry: string): string => {
    const own = mirrors.filter(([one]) => one === registry)
    const chosen = own.length > 0 ? own : mirrors.filter(([one]) => one === '*')
    const tables = [...new Set(chosen.map(([, url]) => url))].map((url) => {
      const { host, pathname } = new URL(url)
      // containerd would add /v2 to a path that has it in the middle, as Harbor's projects do.
      const path = { override_path: /\/v2\/./.test(pathname) || undefined }
      const values = { capabilities: ['pull', 'resolve'], ...trustOf(host), ...path }
      return table(`host.${JSON.stringify(url)}`, values)
    })
    // containerd 1.6 rejects a file without a `host` table.
    return `${table('', trustOf(registry))}${tables.join('') || '[host]\n'}`
  }
  const registries = [...[...mirrors, ...cas].map(([registry]) => registry), ...unverified]
  return new Map(registries.map((one) => [one === '*' ? ANY : one, textOf(one)]))
}
