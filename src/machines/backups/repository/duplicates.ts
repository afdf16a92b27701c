// A file's checksum does not show that the blobs in it are those that the index says.
import { isDamage, restic } from '../../../kube/addons/local-volumes/backups/restic.ts'
import { inScratch } from '../../../store/backup/verify/scratch.ts'
import { firstLines, type TestRestoreContext } from './volume.ts'

/** Whether the index lists a blob more than once. */
export async function hasDuplicates({ repository, signal }: TestRestoreContext): Promise<boolean> {
  // A Set holds at most 16 million entries, so each first digit of an id has its own.
  const seen = new Map<string | undefined, Set<string>>()
  let isFound = false
  const onLine = (line: string): void => {
    const digit = line.split(' ')[1]?.[0]
    const blobs = seen.get(digit) ?? new Set()
    isFound ||= blobs.has(line)
    seen.set(digit, blobs.add(line))
  }
  await restic(repository, ['list', 'blobs', '--no-lock'], { signal, onLine })
  return isFound
}

/** Reads each copy of each blob. Resolves with a text for the user if any is not what it claims. */
export async function findFalseData(bench: TestRestoreContext): Promise<string | undefined> {
  try {
    await inScratch(bench, 0, async (cacheDir, signal) => {
      const args = ['check', '--no-lock', '--read-data']
      await restic({ ...bench.repository, cacheDir }, args, { signal })
    })
    return undefined
  } catch (error) {
    if (!isDamage(error)) throw error
    const text =
      'no space was freed, because the repository has duplicate data and some of its ' +
      'data is corrupt'
    return `${text}: ${firstLines(error)}; restic check --read-data says how to repair it`
  }
}
