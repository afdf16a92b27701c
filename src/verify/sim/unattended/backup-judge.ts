import { readAll } from '../../../store/backup/archive/index.ts'
import { ownerOf } from '../../../store/snapshot/index.ts'
import { backupsInOrder, generationsOf } from '../../../store/backup/changes/index.ts'
import { MemoryBucket } from '../members/memory-bucket.ts'
import { markOf, marksIn } from './copy-judge.ts'
import type { SimSite } from './sim-site.ts'

/** Checks that the backups which `history` and `rewind` may read hold no write of another site. */
export async function judgeBackups(site: SimSite): Promise<readonly string[]> {
  const place = new MemoryBucket(site.options.place.files)
  const all = await backupsInOrder(place)
  const [ownMark = ''] = markOf(site.options.name, 0).split('0')
  for (const { member, process } of site.machines) {
    if (member?.storeIdentity === undefined) continue
    for (const { name } of generationsOf(ownerOf(member), all).flatMap(({ backups }) => backups)) {
      const other = marksIn(await readAll(place.read(name))).find(
        (mark) => !mark.startsWith(ownMark),
      )
      if (other !== undefined)
        return [`${process.name} would rewind to ${name}, which has ${other}`]
    }
  }
  return []
}
