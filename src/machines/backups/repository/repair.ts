// restic saves no bytes again that its index lists. So a backup after damage would refer to the
// damaged bytes, unless they leave the index first.
import { errorText } from '../../../base/index.ts'
import type { ResticRepositoryAccess } from '../../../kube/addons/local-volumes/backups/orders.ts'
import { listSaved, newestComplete } from '../../../kube/addons/local-volumes/backups/restic.ts'
import { restic } from '../../../kube/addons/local-volumes/backups/restic.ts'
import { realClock } from '../../../os/index.ts'
import { folderIn, folderOf, placeOf, REPOSITORY_FOLDER } from './repository-files.ts'
import { checkFile, listPacks, listVital, partsOf } from './files.ts'
import { changeLedger, readLedger } from '../../../store/backup/verify/ledger-file.ts'
import { troubleOf, type VolumeTestRestoreRecord } from '../../../store/backup/verify/ledger.ts'
import { inScratch } from '../../../store/backup/verify/scratch.ts'
import { firstLines, proveVolume, sizeOf, type TestRestoreContext } from './volume.ts'

/** Beside the repository. Its files are the user's to delete. */
const DAMAGED_FOLDER = `${REPOSITORY_FOLDER}-damaged`

/** Takes the damage that a check has found out of use. Resolves with false if there was none. */
export async function repairIfNeeded(
  bench: TestRestoreContext,
  tell: (text: string) => void,
): Promise<boolean> {
  const { repository, signal } = bench
  const place = placeOf(repository, signal)
  if (!(await readLedger(place)).needsRepair) return false
  tell('the repository is damaged, so all its files are checked before this backup')
  try {
    // A check within a budget may have seen only a part of the damage.
    for (const list of [listVital, listPacks]) {
      const files = await list(bench)
      const damaged: string[] = []
      for (const file of files) if ((await checkFile(bench, file)).damage) damaged.push(file)
      for (const file of damaged) await setAside(bench, file, tell)
      if (list === listVital || damaged.length > 0) await rebuildIndex(repository, signal)
    }
  } catch (cause) {
    const text = 'the repository is damaged and cannot be repaired, so no volume is saved into it'
    const advice = `if this persists, move ${repository.url} away to start a new repository`
    throw new Error(`${text}: ${firstLines(cause)}; ${advice}`, { cause })
  }
  await changeLedger(place, ({ spent, snapshots, damage }) => {
    // Nothing brings back the file of a snapshot, and its loss has been reported.
    const lost = new Set(damage.map(({ file }) => partsOf(file)?.id))
    const kept = Object.entries(snapshots).filter(([id]) => !lost.has(id))
    // The schedule's next round begins a day, and so checks the repository anew.
    return {
      needsRepair: false,
      snapshots: Object.fromEntries(kept),
      spent: spent && { ...spent, since: 0 },
    }
  })
  return true
}

/** Proves the new snapshots of the volumes that had failed. Resolves with the damage by volume. */
export async function proveRepaired(
  bench: TestRestoreContext,
  backup: string,
): Promise<ReadonlyMap<string, string>> {
  const place = placeOf(bench.repository, bench.signal)
  const before = (await readLedger(place)).proofs
  const proofs: Record<string, VolumeTestRestoreRecord> = {}
  const damaged = new Map<string, string>()
  const all = (await listSaved(bench.repository, bench.signal)).filter(
    (one) => one.backup === backup,
  )
  for (const [volume, saved] of newestComplete(all)) {
    if (troubleOf(before, volume).failure === undefined) continue
    const { outcome, message } = await proveVolume(bench, saved, await sizeOf(bench, saved))
    if (outcome === 'unproven') continue
    if (outcome === 'damaged') damaged.set(volume, message)
    proofs[saved.id] = { volume, time: realClock.wallTime(), damage: damaged.get(volume) }
  }
  await changeLedger(place, (now) => ({ proofs: { ...now.proofs, ...proofs } }))
  return damaged
}

/** A damaged file is copied before it goes. A key stays, since it may be the user's only one. */
async function setAside(
  bench: TestRestoreContext,
  file: string,
  tell: (text: string) => void,
): Promise<void> {
  const { repository, signal } = bench
  const { type = '', id = '' } = partsOf(file) ?? {}
  if (type === 'keys') return
  const folder = folderIn(repository, folderOf(type, id), signal)
  const aside = placeOf(repository, signal, DAMAGED_FOLDER)
  await aside.write(`${type}-${id}`, folder.read(id))
  tell(`the damaged file ${file} was moved to ${aside.locate(`${type}-${id}`)}`)
  if (type === 'data') await salvage(bench, id)
  await folder.remove(id)
}

/** Saves the intact parts of a pack into a new one. restic before 0.17 cannot, and loses them. */
async function salvage(bench: TestRestoreContext, id: string): Promise<void> {
  await inScratch(bench, 0, async (cwd, signal) => {
    await restic(bench.repository, ['repair', 'packs', id], { cwd, signal })
  }).catch((error: unknown) => {
    if (!/unknown command|experimental/.test(errorText(error))) throw error
  })
}

/** It drops the packs that are missing, and reads those that no index lists. */
async function rebuildIndex(
  repository: ResticRepositoryAccess,
  signal: AbortSignal,
): Promise<void> {
  await restic(repository, ['repair', 'index'], { signal }).catch((error: unknown) => {
    if (!errorText(error).includes('unknown command')) throw error
    return restic(repository, ['rebuild-index'], { signal })
  })
}
