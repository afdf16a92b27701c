// `keelson up --like k3s`. It reads only the files of k3s that its flags name, because a k3s on
// this host is another cluster, whose applications must not start a second time.
import { existsSync } from 'node:fs'
import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import { UsageError } from '../../base/index.ts'
import { makeFolder, replaceFile } from '../../os/index.ts'
import { parseFile } from '../../machines/layout/machine-dir.ts'
import { LIKE_FILE } from '../../machines/layout/node-names.ts'
import { K3S } from '../../kube/control-plane/like-k3s/index.ts'
import {
  overriddenLines,
  refuseK3sFlags,
  unusedLines,
} from '../../machines/like-k3s/k3s-verdict.ts'
import { NO_K3S_CONFIG } from '../../kube/settings/like.ts'
import {
  flagsOf,
  joinGiven,
  readSettings,
  type GivenSettingTexts,
} from '../../base/settings/setting.ts'
import { UP_SETTINGS, type UpSettings } from './settings.ts'

type UpWarningCallback = (text: string) => void

/** The flags of a machine that fit all nodes of a local cluster. */
const OF_AGENTS = ['allowed-unsafe-sysctls', 'capacity', 'cluster-domain', 'label', 'taint']

/** The settings with the `--like` of the last run, and with what `--k3s-config` says. */
export async function withLike(own: UpSettings, warn: UpWarningCallback): Promise<UpSettings> {
  const memo = join(own.dataDir, LIKE_FILE)
  // A data directory that cannot be used gets its own error later.
  const kept = existsSync(memo)
    ? await parseFile(memo, (text) => JSON.parse(text) as GivenSettingTexts)
    : undefined
  const { like, k3sConfig } = readSettings(UP_SETTINGS, { ...kept, ...own.given })
  if (like === '') {
    refuseK3sFlags(own.given)
    return own
  }
  if (!own.objects) throw new UsageError('a cluster like k3s needs the API: remove --no-objects')
  if (k3sConfig === undefined && kept === undefined && existsSync(K3S.configFile)) {
    warn(`${K3S.configFile} is read only if --k3s-config names it`)
  }
  const ofK3s = k3sConfig && k3sConfig !== NO_K3S_CONFIG ? await flagsIn(k3sConfig, own, warn) : {}
  for (const line of overriddenLines(UP_SETTINGS, ofK3s, own.given)) warn(line)
  return readSettings(UP_SETTINGS, { ...kept, ...joinGiven(ofK3s, own.given) })
}

/** A later run without the flags would start a second Ingress controller. */
export async function keepLike({ dataDir, like, disable }: UpSettings): Promise<void> {
  const memo = join(dataDir, LIKE_FILE)
  if (like === '') return existsSync(memo) ? rm(memo) : undefined
  const given: GivenSettingTexts = { like: [like], disable: [disable.join()] }
  await makeFolder(dataDir)
  await replaceFile(memo, Buffer.from(`${JSON.stringify(given)}\n`))
}

async function flagsIn(
  configFile: string,
  own: UpSettings,
  warn: UpWarningCallback,
): Promise<GivenSettingTexts> {
  if (![configFile, `${configFile}.d`].some(existsSync)) {
    throw new UsageError(`--k3s-config: ${configFile} does not exist`)
  }
  const { readK3sSettings } = await import('../../machines/like-k3s/k3s-settings.ts')
  const { given, unused } = await readK3sSettings({ configFile, manifestsDir: own.k3sManifests })
  for (const line of unusedLines(configFile, unused, own.k3sIgnore ?? [])) warn(line)
  const { 'k3s-config': _, ...all } = given
  const parts = Object.entries(all).map(([name, texts = []]): GivenSettingTexts => {
    if (OF_AGENTS.includes(name)) return { 'agent-flag': flagsOf({ [name]: texts }) }
    if (isOfUp(name, texts)) return { [name]: texts }
    warn(`${configFile}: the setting for --${name} has no effect on a local cluster`)
    return {}
  })
  return joinGiven(...parts)
}

function isOfUp(name: string, texts: readonly string[]): boolean {
  if (name === 'pod-network') return texts.every((text) => text === 'routes' || text === 'vxlan')
  return name in UP_SETTINGS && name !== 'k3s-manifests'
}
