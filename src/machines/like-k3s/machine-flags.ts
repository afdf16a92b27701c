// The flags that a machine takes from k3s's files at each start. It keeps a copy of what they have
// said, because k3s's uninstall script deletes them.
import { existsSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { UsageError } from '../../base/index.ts'
import { makeFolder, replaceFile, textOrEmpty } from '../../os/index.ts'
import { FILES, parseFile } from '../layout/machine-dir.ts'
import { CONFIG_KEYS } from '../settings/machine.ts'
import { joinGiven, readSettings, type GivenSettingTexts } from '../../base/settings/setting.ts'
import {
  k3sRegistries,
  keepK3sFiles,
  nodePartOf,
  readK3sSettings,
  registriesFileOf,
} from './k3s-settings.ts'
import { dropInsOf } from './k3s-sources.ts'
import { overriddenLines, unusedLines } from './k3s-verdict.ts'
import { K3S } from '../../kube/control-plane/like-k3s/likeness.ts'

/** What the files said when they were last read. It has no token and no password. */
interface SavedK3sSettings {
  readonly config?: TranslatedK3sConfig | undefined
  readonly registries?: GivenSettingTexts | undefined
}

interface TranslatedK3sConfig {
  readonly given: GivenSettingTexts
  readonly registriesFile: string | undefined
  /** False if there was no file, so that these are k3s's defaults. */
  readonly hasFile: boolean
}

interface K3sReadOptions {
  readonly folder: string
  readonly manifestsDir: string | undefined
  readonly ignored: readonly string[]
  readonly tell: (text: string) => void
}

const COPY_FILE = 'settings.json'
const NO_CONFIG: TranslatedK3sConfig = {
  given: {},
  registriesFile: K3S.registriesFile,
  hasFile: false,
}
const STRANGER =
  `${K3S.configFile} is not read, because this machine was set up without it; ` +
  `to use it, pass --k3s-config ${K3S.configFile}`

/**
 * A machine's `own` flags after those of k3s's files, as if on one command line. Rejects with a
 * `UsageError` for a malformed file, and for a key without effect that may restrict access.
 */
export async function withK3sFiles(
  own: GivenSettingTexts,
  isMember: boolean,
  tell: (line: string) => void,
): Promise<GivenSettingTexts> {
  const { dataDir, k3sConfig, k3sIgnore = [] } = readSettings(CONFIG_KEYS, own)
  const folder = resolve(dataDir, FILES.like)
  const copyFile = join(folder, COPY_FILE)
  // What a refused attempt has left is not the settings of a machine.
  const isKnown = existsSync(join(dataDir, FILES.node))
  const copy = isKnown
    ? await parseFile(copyFile, (json) => JSON.parse(json) as SavedK3sSettings)
    : undefined
  const reading = { folder, manifestsDir: own['k3s-manifests']?.at(-1), ignored: k3sIgnore, tell }
  // The cluster has become like k3s since, and the file may name another node or other ranges.
  const isStranger =
    isKnown && !copy?.config && !own['like'] && !k3sConfig && (await hasConfig(K3S.configFile))
  if (isStranger) tell(STRANGER)
  const config = isStranger ? NO_CONFIG : await readConfig(k3sConfig, copy?.config, reading)
  const file = 'runtime-endpoint' in own ? undefined : config.registriesFile
  const registries = file && (await readRegistries(file, copy?.registries, reading))
  const next: SavedK3sSettings = {
    config: isStranger ? undefined : config,
    registries: registries || undefined,
  }
  const text = `${JSON.stringify(next, null, 2)}\n`
  // A machine whose disk is full must still start.
  if ((isKnown || config.hasFile || registries) && text !== textOrEmpty(copyFile)) {
    await makeFolder(folder)
    await replaceFile(copyFile, Buffer.from(text))
  }
  const all = joinGiven(config.given, registries || {})
  const ofK3s = isMember ? all : nodePartOf(all)
  for (const name of config.hasFile ? Object.keys(all) : []) {
    if (!(name in ofK3s)) tell(`k3s's setting for --${name} has no effect: this is no member`)
  }
  for (const line of overriddenLines(CONFIG_KEYS, ofK3s, own)) tell(line)
  return joinGiven(ofK3s, own)
}

async function readConfig(
  named: string | undefined,
  copy: TranslatedK3sConfig | undefined,
  { folder, manifestsDir, ignored, tell }: K3sReadOptions,
): Promise<TranslatedK3sConfig> {
  const configFile = named ?? K3S.configFile
  const hasFile = await hasConfig(configFile)
  if (!hasFile && copy?.hasFile) {
    tell(goneText(configFile))
    return copy
  }
  if (!hasFile && named !== undefined) throw new UsageError(`--k3s-config: ${named} does not exist`)
  const { values, given, unused } = await readK3sSettings({ configFile, manifestsDir })
  for (const line of unusedLines(configFile, unused, ignored)) tell(line)
  const { 'k3s-config': _, ...others } = given
  const kept = await keepK3sFiles(others, folder)
  return { given: kept, registriesFile: registriesFileOf(values), hasFile }
}

async function readRegistries(
  file: string,
  copy: GivenSettingTexts | undefined,
  { folder, ignored, tell }: K3sReadOptions,
): Promise<GivenSettingTexts | undefined> {
  if (!existsSync(file)) {
    if (copy !== undefined) tell(goneText(file))
    return copy
  }
  // A refusal must leave the logins of the running machine as they are.
  for (const line of unusedLines(file, (await k3sRegistries(file)).unused, ignored)) tell(line)
  return (await k3sRegistries(file, folder)).given
}

async function hasConfig(file: string): Promise<boolean> {
  return existsSync(file) || (await dropInsOf(file)).length > 0
}

function goneText(file: string): string {
  return `${file} is gone, so this machine keeps what it last said; an empty file would drop that`
}
