import { sleep } from '../../../base/index.ts'
import { listSaved } from '../../../kube/addons/local-volumes/backups/restic.ts'
import { PersistentVolume } from '../../../kube/api/generated/core.ts'
import { isDiscarded, VOLUME_MARKS } from '../../../kube/api/objects/local-volumes.ts'
import { savedOf, savedText } from '../../../kube/api/objects/volume-backup.ts'
import { keysOf } from '../../../kube/api/objects/resource.ts'
import { hasJumped, isRecovering, storeRevisionOf } from '../../../kube/api/objects/volume-phase.ts'
import { VolumePlacement } from '../../../kube/api/objects/volume-placement.ts'
import type { KubeClientDeps } from '../../../kube/client/deps.ts'
import { hasStatus, type KubeClient } from '../../../kube/client/kube-client.ts'
import { readLedger } from '../../../store/backup/verify/ledger-file.ts'
import { placeOf } from '../repository/repository-files.ts'
import { nextSaved, type ResticRepositoryContents } from '../repository/retention.ts'
import { inferDescent } from '../../../kube/migrations/restored-claim.ts'
import { factsOfVolume } from './claims.ts'
import {
  localVolumeOf,
  localVolumes,
  type LocalVolume,
  type VolumeBackupContext,
} from './cluster.ts'

const ATTEMPTS_MAX = 5
const LOOK_MS = 3000

type ResticRepositoryContext = Pick<VolumeBackupContext, 'repository' | 'signal'>

/**
 * Writes into each PersistentVolume what a repository holds of it. False if the repository has
 * nothing to do with any. `given` may be older than a mark: a backup can end during a round.
 */
export function markVolumes(
  client: KubeClient,
  given: ResticRepositoryContents,
  source: ResticRepositoryContext,
): Promise<boolean> {
  return markFromHoldings(client, given, (held) => readAgain(held, source))
}

/** Like {@link markVolumes}, for a listing that has no proofs yet. */
export async function markListed(
  session: Pick<VolumeBackupContext, 'client'> & ResticRepositoryContext,
  saved: ResticRepositoryContents['saved'],
): Promise<void> {
  const { client, repository, signal } = session
  const { proofs } = await readLedger(placeOf(repository, signal))
  await markVolumes(client, { place: repository.url, saved, proofs }, session)
}

/**
 * Runs `markAll`, and again whenever a recovery has ended, which may have given its claim another
 * volume. A restored store, and one of Keelson 0.4, lack the marks of the latest backups.
 */
export async function markAroundRecoveries(
  { client, clock, signal }: Pick<KubeClientDeps, 'client' | 'clock' | 'signal'>,
  markAll: () => Promise<void>,
): Promise<void> {
  for (let known: string | undefined; ; await sleep(clock, LOOK_MS, signal)) {
    // In this order, since a volume is marked as resuming while it has no placement.
    const { items, resourceVersion } = await client.list(VolumePlacement)
    // In a store of an older release, which has no record, the recovery may not have begun yet.
    const placements = items.filter(
      (one) => isRecovering(one) || hasJumped(storeRevisionOf(one), Number(resourceVersion)),
    )
    const volumes = (await localVolumes(client)).map(({ object }) => object)
    const resuming = volumes.filter(({ metadata }) => metadata.annotations?.[VOLUME_MARKS.resumes])
    const open = keysOf([...placements, ...resuming]).join()
    if (open !== known) await markAll()
    if (open === '') return
    known = open
  }
}

/** Like {@link markVolumes}, for any source of holdings. */
export async function markFromHoldings(
  client: KubeClient,
  given: ResticRepositoryContents,
  refresh: (held: ResticRepositoryContents) => Promise<ResticRepositoryContents>,
): Promise<boolean> {
  let held = given
  let isConcerned = false
  for (let attempt = 1; attempt <= ATTEMPTS_MAX; attempt++) {
    const volumes = await volumesToMark(client)
    // A listing that begins after the marks were read has all that they name, unless that is gone.
    if (volumes.some((one) => namesUnknown(one, held))) held = await refresh(held)
    let isDone = true
    for (const volume of volumes) {
      isConcerned ||= savedOf(volume.object)?.place === held.place
      isConcerned ||= held.saved.some((one) => one.volume === volume.handle)
      if (!(await mark(client, volume, held))) isDone = false
    }
    if (isDone) return isConcerned
  }
  throw new Error('cannot record the backups in their PersistentVolumes, which keep changing')
}

/**
 * Also those of deleted claims, which a rewind can bring back. In a restored store, such a volume
 * waits for the placer, since a write would hide its age.
 */
async function volumesToMark(client: KubeClient): Promise<readonly LocalVolume[]> {
  const { items, resourceVersion } = await client.list(PersistentVolume)
  const isUnchecked = (one: PersistentVolume): boolean =>
    isDiscarded(one) && hasJumped(Number(one.metadata.resourceVersion), Number(resourceVersion))
  return items.filter((one) => !isUnchecked(one)).flatMap((one) => localVolumeOf(one) ?? [])
}

/** Whether a volume's mark names a backup at this place of which `held` lacks a snapshot. */
function namesUnknown({ object, handle }: LocalVolume, held: ResticRepositoryContents): boolean {
  const before = savedOf(object)
  if (before?.place !== held.place) return false
  const all = held.saved.filter(({ backup }) => backup === before.backup)
  const has = (name: string): boolean => all.some(({ volume }) => volume === name)
  return all.find(({ volume }) => volume === (before.volume ?? handle))?.group.every(has) !== true
}

async function readAgain(
  held: ResticRepositoryContents,
  { repository, signal }: ResticRepositoryContext,
): Promise<ResticRepositoryContents> {
  const { proofs, damage } = await readLedger(placeOf(repository, signal))
  const saved = await listSaved(repository, signal).catch((error: unknown) => {
    // The round has found the repository too damaged to open, and it still is.
    if (held.saved.length === 0 && damage.length > 0 && !signal.aborted) return []
    throw error
  })
  return { place: held.place, saved, proofs: { ...proofs, ...held.proofs } }
}

/** False if the volume has changed since it was read. */
async function mark(
  client: KubeClient,
  volume: LocalVolume,
  held: ResticRepositoryContents,
): Promise<boolean> {
  const { object, handle } = volume
  const { uid, resourceVersion, annotations: old } = object.metadata
  const descent = await inferDescent(client, volume, held.saved)
  const facts = {
    ...factsOfVolume(volume),
    ...(descent && { volumes: new Map([[handle, descent]]) }),
  }
  const next = nextSaved(facts, savedOf(object), held)
  const text = next && savedText(next)
  if (text === old?.[VOLUME_MARKS.saved] && descent === undefined) return true
  const annotations = {
    [VOLUME_MARKS.saved]: text ?? null,
    ...(descent && { [VOLUME_MARKS.descent]: JSON.stringify(descent) }),
  }
  try {
    await client.patch(PersistentVolume, object.metadata, {
      metadata: { uid, resourceVersion, annotations },
    })
    return true
  } catch (error) {
    if (!hasStatus(error, 404, 409)) throw error
    return hasStatus(error, 404)
  }
}
