import { open } from 'node:fs/promises'

const LOG_TAIL_BYTES = 4000
/** A shell reports a death by signal as this number plus the signal's. */
const SIGNAL_BASE = 128

/** Says how a service ended, from a shell's exit status and the service's log. */
export async function describeExit(status: number, log: string): Promise<string> {
  if (status > SIGNAL_BASE) return `was killed by signal ${status - SIGNAL_BASE} (log: ${log})`
  return `exited with status ${status}: ${await lastLine(log)} (log: ${log})`
}

async function lastLine(log: string): Promise<string> {
  const file = await open(log).catch(() => undefined)
  if (file === undefined) return ''
  try {
    const position = Math.max(0, (await file.stat()).size - LOG_TAIL_BYTES)
    const { buffer, bytesRead } = await file.read({ position })
    const lines = buffer.toString('utf8', 0, bytesRead).trim().split('\n')
    // A crash of Node.js ends with its version, which says less than the error before it.
    const isCrash = lines.at(-1)?.startsWith('Node.js v') === true
    return lines.findLast((line) => !isCrash || /^\w*Error\b/.test(line)) ?? ''
  } finally {
    await file.close()
  }
}
