// Makes a backup of Keelson from a snapshot of the etcd of k3s or kubeadm.
import { liveKeysIn, saveLiveKeys } from '../../../store/snapshot/index.ts'
import { counted, UsageError } from '../../../base/index.ts'
import { keyOf } from '../../../kube/api/objects/resource.ts'
import { realClock } from '../../../os/index.ts'
import { readEncryptionFile } from '../../../kube/control-plane/process/api-security.ts'
import { givenRanges, RANGE_FLAGS } from '../../layout/ranges.ts'
import type { GivenSettingTexts } from '../../../base/settings/setting.ts'
import { convert } from './convert.ts'
import { folderVolumesIn } from './folder-volumes.ts'
import { distributionOf, rangesIn } from './origin.ts'
import { decodeCluster, encodeCluster } from './stored-cluster.ts'

/**
 * Writes the converted snapshot to `target`. Its volumes stay where they are, since a snapshot does
 * not have their files. Resolves with false, and writes nothing, for one of any other origin.
 */
export async function convertSnapshot(
  file: string,
  target: string,
  given: GivenSettingTexts,
  tell: (text: string) => void,
): Promise<boolean> {
  const rules = readEncryptionFile(given['encryption-provider-config']?.at(-1))
  const cluster = decodeCluster(await liveKeysIn(file), rules)
  const { objects, unreadable } = cluster
  const from = distributionOf(objects)
  if (from === undefined) return false
  const [first] = unreadable
  if (first !== undefined) {
    const count = counted(unreadable.length, 'object')
    throw new Error(`Keelson cannot read ${count}, such as ${first.path}: ${first.cause}`)
  }
  const { pods, services } = { ...rangesIn(objects, from), ...givenRanges(given) }
  if (pods === undefined || services === undefined) {
    const flags = `--${RANGE_FLAGS.pods} and --${RANGE_FLAGS.services}`
    throw new UsageError(`the snapshot of ${from} does not show its address ranges; pass ${flags}`)
  }
  const conversion = convert(objects, from, () => false)
  const keys = encodeCluster(cluster, conversion, { pods, services }, realClock.wallTime())
  await saveLiveKeys(target, keys)
  tell(`the snapshot is from ${from}, so the parts that Keelson has built in are left out`)
  for (const { metadata, spec } of folderVolumesIn(objects)) {
    const claim = spec.claimRef?.name && keyOf({ ...spec.claimRef, name: spec.claimRef.name })
    tell(`warning: backups will lack the files of ${claim || metadata.name}, a folder of its node`)
  }
  return true
}
