import { stat } from 'node:fs/promises'
import { ifExists } from '../../../os/index.ts'
import { ImageError } from './image-error.ts'

/** The size of the archive at a path. A pipe has none. Refuses a missing file and a directory. */
export async function archiveSize(path: string): Promise<number | undefined> {
  const stats = await ifExists(stat(path))
  if (stats === undefined) throw new ImageError('archive', `${path} does not exist`)
  if (stats.isDirectory()) {
    const advice = `tar -C ${path} -c . | keelson image load -`
    throw new ImageError('archive', `${path} is a directory: for an OCI layout, use ${advice}`)
  }
  return stats.isFile() ? stats.size : undefined
}
