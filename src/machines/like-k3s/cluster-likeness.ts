// Whether the cluster of `init` or `join` is like k3s, and the flags that follow from that.
import { existsSync } from 'node:fs'
import { dirname, resolve } from 'node:path'
import { UsageError } from '../../base/index.ts'
import { isWithin } from '../../os/index.ts'
import { assertRoot } from '../agent/host.ts'
import { discoverCa } from '../layout/discovery.ts'
import { readNodeRecord } from '../layout/machine-dir.ts'
import {
  K3S,
  likenessOf,
  type DistributionProfile,
} from '../../kube/control-plane/like-k3s/index.ts'
import { refuseK3sFlags } from './k3s-verdict.ts'
import { inForce, NO_SETTINGS } from '../settings/cluster-values.ts'
import { K3S_FILE_SETTINGS, NO_K3S_CONFIG } from '../../kube/settings/like.ts'
import { JOIN_SETTINGS, type JoinSettings } from '../settings/machine.ts'
import { readSettings, type GivenSettingTexts } from '../../base/settings/setting.ts'

/**
 * The flags of `init` or `join`, with those of k3s's files if the cluster is like k3s. Rejects with
 * a `UsageError` if the machine cannot run as those files ask.
 */
export async function withLike(
  own: GivenSettingTexts,
  tell: (text: string) => void,
): Promise<GivenSettingTexts> {
  const flags = readSettings(JOIN_SETTINGS, own)
  if (flags.voteOnly) return own
  assertRoot()
  const record = await readNodeRecord(resolve(flags.dataDir))
  const stored = inForce(record?.settings ?? NO_SETTINGS)['like']
  const isNew = record === undefined
  const like = own['like'] ? flags.like : isNew ? await likeOfCluster(flags) : stored
  const likeness = likenessOf(like)
  if (likeness === undefined) {
    // A running machine must still start after `keelson settings unset like`.
    if (!isNew) return own
    refuseK3sFlags(own)
    if (own['like'] === undefined && existsSync(K3S.configFile)) tell(unreadText(flags))
    return own
  }
  assertOutside(likeness, flags)
  const isMember = flags.server === undefined || flags.controlPlane
  const all =
    flags.k3sConfig === NO_K3S_CONFIG
      ? own
      : await (await import('./machine-flags.ts')).withK3sFiles(own, isMember, tell)
  // The cluster stores one text for each setting.
  return { ...all, ...(all['disable'] && { disable: [all['disable'].join()] }) }
}

/** A machine that joins asks only if the answer decides about a file or a flag. */
async function likeOfCluster(flags: JoinSettings): Promise<string | null | undefined> {
  const { server: url, caHash, token, given } = flags
  const names = ['disable', 'k3s-manifests', ...Object.keys(K3S_FILE_SETTINGS)]
  const matters = existsSync(dirname(K3S.configFile)) || names.some((name) => name in given)
  if (!matters || url === undefined || caHash === undefined || token === undefined) return undefined
  const { clusterSettingsBy } = await import('../init-and-join/join.ts')
  const settings = await clusterSettingsBy({ url, token, ca: await discoverCa(url, caHash) })
  return settings?.values['like']
}

function unreadText({ server }: JoinSettings): string {
  const advice =
    server === undefined
      ? "with --like k3s, Keelson reads it, and has k3s's ranges, storage class and Traefik"
      : 'the cluster was not made with --like k3s'
  return `${K3S.configFile} is not read; ${advice}`
}

function assertOutside({ name, uninstalledDirs }: DistributionProfile, flags: JoinSettings): void {
  const places = {
    'data-dir': flags.dataDir,
    'root-dir': flags.rootDir,
    'volume-pool': flags.volumePool,
    'backup-to': flags.backupTo,
  }
  for (const [flag, path] of Object.entries(places)) {
    const doomed = path && uninstalledDirs.find((dir) => isWithin(resolve(path), dir))
    if (!doomed) continue
    throw new UsageError(
      `--${flag} is in ${doomed}, which the uninstall script of ${name} deletes; ` +
        'choose another folder',
    )
  }
}
