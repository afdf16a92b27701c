import { closeSync, existsSync, fsyncSync, mkdirSync, openSync } from 'node:fs'
import { open, rename, writeFile } from 'node:fs/promises'
import { dirname } from 'node:path'

/**
 * Creates a directory and its parents durably; a member syncs only those that it creates itself.
 * Node's `recursive` option is avoided because it loops forever where mkdir fails with ENOENT, as
 * in /proc.
 */
export function makeFolderNow(path: string): void {
  if (existsSync(path)) return
  makeFolderNow(dirname(path))
  try {
    mkdirSync(path, { mode: 0o700 })
  } catch (error) {
    // Another process may have created it meanwhile.
    if (!existsSync(path)) throw error
  }
  const above = openSync(dirname(path), 'r')
  try {
    fsyncSync(above)
  } finally {
    closeSync(above)
  }
}

/** Replaces a file atomically. The new text is durable once the promise resolves. */
export async function replaceText(path: string, text: string): Promise<void> {
  await writeFile(`${path}.new`, text, { flush: true })
  await rename(`${path}.new`, path)
  await using folder = await open(dirname(path), 'r')
  await folder.sync()
}
