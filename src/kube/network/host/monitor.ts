import { spawn } from 'node:child_process'
import { createInterface } from 'node:readline'
import { backoffMs, sleep, type Backoff } from '../../../base/index.ts'
import { findProgram } from '../../../os/index.ts'
import type { ClientWorld } from '../../client/world.ts'

/** Neither `nft monitor` nor `ip monitor` says when it has begun to listen. */
const STARTED_MS = 1000
const RESTART: Backoff = { firstMs: 100, maxMs: 30_000 }
const STABLE_MS = 60_000

/** What a monitor tells. */
export interface MonitorListener {
  readonly onLine: (line: string) => void
  /** Events may have been missed: the monitor has just started, or the kernel has dropped some. */
  readonly onGap: () => void
}

/** Keeps a program that prints the kernel's events running, until the world's signal aborts. */
export async function runMonitor(
  { clock, random, log, signal }: Omit<ClientWorld, 'client'>,
  [name = '', ...args]: readonly string[],
  { onLine, onGap }: MonitorListener,
): Promise<void> {
  // Without setpriv, a monitor outlives a killed agent until it next writes.
  const setpriv = findProgram('setpriv')
  const prefix = setpriv === undefined ? [] : [setpriv, '--pdeathsig', 'KILL']
  for (let failures = 1; !signal.aborted; failures++) {
    const startedAt = clock.now()
    const [program = name, ...words] = [...prefix, findProgram(name) ?? name, ...args]
    const child = spawn(program, words, { signal, stdio: ['ignore', 'pipe', 'pipe'] })
    const started = clock.after(STARTED_MS, onGap)
    createInterface(child.stdout).on('line', onLine)
    child.stderr.on('data', onGap)
    await new Promise((resolve) => child.on('error', resolve).once('close', resolve))
    started.cancel()
    if (clock.now() - startedAt > STABLE_MS) failures = 1
    if (failures === 3) log.warn(`${name} monitor keeps ending, so changes may go unnoticed`)
    await sleep(clock, backoffMs(RESTART, failures, random), signal).catch(() => undefined)
  }
}
