import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { errorText } from '../../../base/index.ts'

/** The program that opens a file with its default application. */
const OPENERS: Partial<Record<NodeJS.Platform, string>> = { darwin: 'open', win32: 'explorer' }

/** Whether this is an interactive terminal on a local desktop. */
export function hasDesktop(): boolean {
  const { DISPLAY, SSH_CONNECTION, WAYLAND_DISPLAY } = process.env
  if (!process.stdout.isTTY || SSH_CONNECTION !== undefined) return false
  return process.platform in OPENERS || (DISPLAY ?? WAYLAND_DISPLAY ?? '') !== ''
}

/** Opens a file with its default application, or prints why that failed. */
export async function openFile(path: string): Promise<void> {
  const opener = OPENERS[process.platform] ?? 'xdg-open'
  const child = spawn(opener, [path], { detached: true, stdio: 'ignore' })
  child.unref()
  try {
    await once(child, 'spawn')
  } catch (error) {
    console.error(`cannot open ${path} in a browser: ${errorText(error)}`)
  }
}
