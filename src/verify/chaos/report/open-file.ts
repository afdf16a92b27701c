import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { errorText } from '../../../base/index.ts'

/** What opens a file in the program that is meant for it. */
const OPENERS: Partial<Record<NodeJS.Platform, string>> = { darwin: 'open', win32: 'explorer' }

/** Whether somebody sits at this machine, and not a program or at the far end of a line. */
export function hasDesktop(): boolean {
  const { DISPLAY, SSH_CONNECTION, WAYLAND_DISPLAY } = process.env
  if (!process.stdout.isTTY || SSH_CONNECTION !== undefined) return false
  return process.platform in OPENERS || (DISPLAY ?? WAYLAND_DISPLAY ?? '') !== ''
}

/** Shows a file to the person at this machine, if there is a way; says so if there is none. */
export async function openFile(path: string): Promise<void> {
  const opener = OPENERS[process.platform] ?? 'xdg-open'
  const child = spawn(opener, [path], { detached: true, stdio: 'ignore' })
  child.unref()
  try {
    await once(child, 'spawn')
  } catch (error) {
    console.error(`${path} has to be opened by hand: ${errorText(error)}`)
  }
}
