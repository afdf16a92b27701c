import { existsSync } from 'node:fs'
import { copyFile, mkdir, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { packageFile } from '../../../base/packages/index.ts'
import { temporaryPath } from './image-blob-temp-file.ts'
import { compilePause, pauseVersion } from './pause-program.ts'
import type { ImageStore } from './image-store.ts'

const REPOSITORY = 'keelson.internal/pause'
/** A release brings the program as `dist/pause`, so that its hosts need no compiler. */
const SHIPPED = packageFile('dist/pause')

/** The name of Keelson's own sandbox image. No registry has it. */
export function pauseImage(): string {
  return `${REPOSITORY}:${pauseVersion()}`
}

/** Writes that image into `dir`. Undefined without a shipped program or a compiler. */
export async function writePauseArchive(dir: string): Promise<string | undefined> {
  const rootDir = join(dir, 'root')
  const program = join(rootDir, 'pause')
  await mkdir(rootDir, { recursive: true })
  if (existsSync(SHIPPED)) await copyFile(SHIPPED, program)
  else await compilePause(program).catch(() => rm(program, { force: true }))
  if (!existsSync(program)) return undefined
  const archive = join(dir, 'pause.tar')
  // Imported late, because only the first start needs the tar library.
  const { writeImageArchive } = await import('./write-archive.ts')
  const spec = { name: pauseImage(), rootDir, entrypoint: ['/pause'], user: '65535:65535' }
  await writeImageArchive(archive, spec)
  return archive
}

/** Puts the sandbox image into the store unless it is there, and returns its name if it can. */
export async function ensurePauseImage(store: ImageStore): Promise<string | undefined> {
  const name = pauseImage()
  if ((await store.records.find(name)) !== undefined) return name
  const dir = temporaryPath(store.temporaryDir)
  try {
    const archive = await writePauseArchive(dir)
    if (archive === undefined) return undefined
    const { loadArchive } = await import('./load-archive.ts')
    await loadArchive(store, archive, { source: 'built-in' })
  } finally {
    await rm(dir, { recursive: true, force: true })
  }
  const outdated = (await store.imagesIn(REPOSITORY)).filter((image) => image.name !== name)
  if (outdated.length > 0) await store.removeImages(outdated.map((image) => image.name))
  return name
}
