// Reads the settings of a k3s, and turns them into flags of `keelson init` and `join`.
import { existsSync, readdirSync } from 'node:fs'
import { readFile, rm } from 'node:fs/promises'
import { networkInterfaces } from 'node:os'
import { dirname, join } from 'node:path'
import { errorText, unlessThrown, UsageError } from '../../base/index.ts'
import { isWithin, makeFolder, replaceFile } from '../../os/index.ts'
import { NO_K3S_CONFIG } from '../../kube/settings/like.ts'
import { CONFIG_KEYS, MEMBER_MACHINE_SETTINGS } from '../settings/machine.ts'
import { NODE_SETTINGS } from '../../kube/settings/node.ts'
import {
  joinGiven,
  type GivenSettingTexts,
  type SettingsTable,
} from '../../base/settings/setting.ts'
import { translateKeys, type HostInterfaceAddresses } from './k3s-keys.ts'
import { translateRegistries } from './k3s-registries.ts'
import { readK3sValues, type K3sValues } from './k3s-sources.ts'
import { K3S } from '../../kube/control-plane/like-k3s/likeness.ts'
import type { K3sFlagTranslation } from './translation.ts'
import { readYamlFile } from './yaml-file.ts'

/** Where the settings of a k3s are. */
export interface K3sSources {
  /** By default k3s's own. `--config` and `K3S_CONFIG_FILE` override it. It may be missing. */
  readonly configFile?: string | undefined
  /** The arguments after `k3s server` or `k3s agent`. */
  readonly args?: readonly string[] | undefined
  readonly env?: Readonly<Record<string, string>> | undefined
  /** Its folder of manifests, if not that of its data directory. Empty for none. */
  readonly manifestsDir?: string | undefined
}

/**
 * The flags in `given` include `k3s-config=none`, so that `init` and `join` do not read k3s's files
 * again. They include neither `like` nor what {@link k3sRegistries} gives.
 */
export interface K3sSettings extends K3sFlagTranslation {
  /** k3s's own keys, tokens included. A switch has `true` or `false`, and a list is split. */
  readonly values: K3sValues
}

const TABLE: SettingsTable = CONFIG_KEYS
const LOGINS_FILE = 'registry-auth.json'

/** Changes nothing. Rejects with a `UsageError` for a malformed file or value. */
export async function readK3sSettings(sources: K3sSources): Promise<K3sSettings> {
  const { configFile = K3S.configFile, args = [], env = {}, manifestsDir } = sources
  const values = await readK3sValues(configFile, args, env)
  const { given, unused } = translateKeys(values, hostInterfaces())
  const dataDir = values['data-dir']?.[0] ?? K3S.dataDir
  const skipped = skippedIn(manifestsDir ?? join(dataDir, K3S.manifestsDir))
  const staticPods = join(dataDir, K3S.staticPodsDir)
  const hasStaticPods = (unlessThrown(() => readdirSync(staticPods)) ?? []).length > 0
  const disabled = [...(given['disable'] ?? []), ...skipped].join()
  return {
    values,
    given: {
      ...(hasStaticPods && { 'pod-manifest-path': [staticPods] }),
      ...given,
      ...(disabled && { disable: [disabled] }),
      'k3s-config': [NO_K3S_CONFIG],
    },
    unused,
  }
}

/** The registries.yaml of these settings. Undefined if the host's containerd runs the pods. */
export function registriesFileOf(values: K3sValues): string | undefined {
  if ('container-runtime-endpoint' in values) return undefined
  return values['private-registry']?.[0] ?? K3S.registriesFile
}

/**
 * The flags for a registries.yaml, which may be missing. The logins, and the CAs that k3s's
 * uninstall script would delete, are written into `folder`, and the flags name them there. Without
 * a folder nothing is written, and the flags lack the logins. Rejects with a `UsageError`.
 */
export async function k3sRegistries(file: string, folder?: string): Promise<K3sFlagTranslation> {
  const read = await readYamlFile(file, (mapping) => translateRegistries(mapping, dirname(file)))
  const { given = {}, unused = [], logins = {} } = read ?? {}
  if (folder === undefined) return { given, unused }
  const kept = await keepK3sFiles(given, folder)
  const loginsFile = join(folder, LOGINS_FILE)
  if (Object.keys(logins).length === 0) {
    await rm(loginsFile, { force: true })
    return { given: kept, unused }
  }
  await writePrivate(loginsFile, Buffer.from(JSON.stringify({ auths: logins })))
  return { given: joinGiven(kept, { 'registry-auth': [loginsFile] }), unused }
}

/**
 * Copies the files that flags name into `folder`, if k3s's uninstall script would delete them, and
 * resolves with flags that name the copies. A machine would not start without those files.
 */
export async function keepK3sFiles(
  given: GivenSettingTexts,
  folder: string,
): Promise<GivenSettingTexts> {
  const keep = async (name: string, path: string, copyName: string): Promise<string> => {
    if (!K3S.uninstalledDirs.some((dir) => isWithin(path, dir))) return path
    const bytes = await readFile(path).catch((cause: unknown) => {
      throw new UsageError(`cannot read the file of ${name}: ${errorText(cause)}`, { cause })
    })
    await writePrivate(join(folder, copyName), bytes)
    return join(folder, copyName)
  }
  const keepText = async (name: string, text: string): Promise<string> => {
    if (name === 'registry-ca') {
      const [, host = '', path = ''] = /^([^=]*)=(.*)$/s.exec(text) ?? []
      return `${host}=${await keep(name, path, `${name}-${host}.crt`)}`
    }
    const isRead = TABLE[name]?.kind.form === '<file>' && name !== 'audit-log-path'
    return isRead ? keep(name, text, name) : text
  }
  const kept: Record<string, string[]> = {}
  for (const [name, texts = []] of Object.entries(given)) {
    kept[name] = []
    for (const text of texts) kept[name].push(await keepText(name, text))
  }
  return kept
}

/** Those of the flags that `join` takes on a machine that is no member. */
export function nodePartOf(given: GivenSettingTexts): GivenSettingTexts {
  const isOfNode = (name: string): boolean =>
    name in NODE_SETTINGS || !(name in MEMBER_MACHINE_SETTINGS)
  return Object.fromEntries(Object.entries(given).filter(([name]) => isOfNode(name)))
}

/** The components that a `.skip` file keeps k3s from installing. */
function skippedIn(dir: string): readonly string[] {
  return K3S.components.filter((name) => dir !== '' && existsSync(join(dir, `${name}.yaml.skip`)))
}

/** Only its owner may read the folder and the file. */
async function writePrivate(file: string, bytes: Uint8Array): Promise<void> {
  await makeFolder(dirname(file))
  await replaceFile(file, bytes)
}

function hostInterfaces(): HostInterfaceAddresses {
  const entries = Object.entries(networkInterfaces()).map(([name, all = []]) => {
    const usable = all.filter(({ scopeid }) => !scopeid)
    const sorted = usable.toSorted((a, b) => a.family.localeCompare(b.family))
    return [name, sorted.map(({ address }) => address)] as const
  })
  return Object.fromEntries(entries)
}
