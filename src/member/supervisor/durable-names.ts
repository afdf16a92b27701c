import { closeSync, existsSync, fsyncSync, mkdirSync, openSync } from 'node:fs'
import { open, rename, writeFile } from 'node:fs/promises'
import { dirname } from 'node:path'

/**
 * Makes a folder and those above it, durably: a member syncs only those that it makes itself.
 * Node's own recursion never ends where a new name is refused as missing, such as in /proc.
 */
export function makeFolderNow(path: string): void {
  if (existsSync(path)) return
  makeFolderNow(dirname(path))
  try {
    mkdirSync(path, { mode: 0o700 })
  } catch (error) {
    // Another process may have come before this one.
    if (!existsSync(path)) throw error
  }
  const above = openSync(dirname(path), 'r')
  try {
    fsyncSync(above)
  } finally {
    closeSync(above)
  }
}

/** After a power cut the file holds the old text or the new, and once resolved, the new. */
export async function replaceText(path: string, text: string): Promise<void> {
  await writeFile(`${path}.new`, text, { flush: true })
  await rename(`${path}.new`, path)
  const folder = await open(dirname(path), 'r')
  try {
    await folder.sync()
  } finally {
    await folder.close()
  }
}
