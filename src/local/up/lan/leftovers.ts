import { existsSync } from 'node:fs'
import { readFile, rm, writeFile } from 'node:fs/promises'
import { join, resolve } from 'node:path'
import { runProgram } from '../../../os/index.ts'
import { removalScript } from '../../../os/isolation/cgroups.ts'
import { openNamespaces } from '../../../os/isolation/namespaces.ts'

const RECORD = 'cgroups'
const OWN_FOLDER = /^\/sys\/fs\/cgroup\/(.*\/)?keelson-\d+-\w+$/

/** Records a LAN's cgroup folders in its directory, before they are created. */
export async function recordCgroups(dir: string, folders: readonly string[]): Promise<void> {
  await writeFile(join(dir, RECORD), folders.join('\n'))
}

/** Removes the cgroup folders of a LAN that has ended. They are all that can outlive it. */
export async function removeLeftovers(dir: string): Promise<void> {
  const text = await readFile(join(dir, RECORD), 'utf8').catch(() => '')
  const folders = text.split('\n').filter((line) => OWN_FOLDER.test(line) && existsSync(line))
  if (folders.length > 0) await runProgram(['sh', '-c', removalScript(folders)])
}

/** Deletes the directory of a LAN that has ended, with the files of containers' users. */
export async function removeLanDir(dir: string): Promise<void> {
  await removeLeftovers(dir)
  try {
    await rm(dir, { recursive: true, force: true })
  } catch {
    const { holder, enter } = await openNamespaces()
    try {
      await runProgram([...enter, 'rm', '-rf', '--', resolve(dir)])
    } finally {
      await holder.finish()
    }
  }
}
