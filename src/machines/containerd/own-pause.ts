// Keelson's sandbox image on a machine. With it, a first pod needs only its own image.
import { existsSync } from 'node:fs'
import { readFile, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { pauseVersion } from '../../kube/addons/images/pause-program.ts'
import { pauseImage, writePauseArchive } from '../../kube/addons/images/pause.ts'
import { findProgram, replaceFile } from '../../os/index.ts'

/** Keeps the archive in containerd's folder. Resolves with the image's name, if there is one. */
export async function providePause(dir: string): Promise<string | undefined> {
  // That program loads it.
  if (findProgram('ctr') === undefined) return undefined
  if (existsSync(pauseArchiveIn(dir))) return pauseImage()
  const scratch = join(dir, 'pause.new')
  try {
    const made = await writePauseArchive(scratch)
    if (made !== undefined) await replaceFile(pauseArchiveIn(dir), await readFile(made))
    return made && pauseImage()
  } finally {
    await rm(scratch, { recursive: true, force: true })
  }
}

/** The file of that archive. */
export function pauseArchiveIn(dir: string): string {
  return join(dir, `pause-${pauseVersion()}.tar`)
}
