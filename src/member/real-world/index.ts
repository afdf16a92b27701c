/**
 * member/real-world: Node's clock, randomness and SHA-1, durable file writes, and a log on stderr.
 *
 * A separate entry point for code that talks to a member but does not run one. Importing
 * member/index.ts loads the whole member, which takes longer than a typical CLI command.
 */
import { createHash, randomFillSync } from 'node:crypto'
import { randomFrom, TIMER_MS_MAX } from '../../base/index.ts'
import type { Clock, Random } from '../../base/index.ts'

export { createFile, makeFolder, replaceFile, syncFolder } from '../disk/level/files.ts'
export { stderrLog } from './stderr-log.ts'

/** The clock of Node's timers. */
export const realClock: Clock = {
  now: () => performance.now(),
  wallTime: () => Date.now(),
  after: (milliseconds, fire) => {
    let left = milliseconds
    let timer: NodeJS.Timeout
    const begin = (): void => {
      const part = Math.min(left, TIMER_MS_MAX)
      left -= part
      timer = setTimeout(left > 0 ? begin : fire, part)
    }
    begin()
    return { cancel: () => clearTimeout(timer) }
  },
  defer: (fire) => {
    setImmediate(fire)
  },
}

/** The system's randomness, drawn in blocks. */
export function realRandom(): Random {
  const block = new Uint32Array(256)
  let at = block.length
  return randomFrom(() => {
    if (at === block.length) {
      randomFillSync(block)
      at = 0
    }
    return block[at++] ?? 0
  })
}

/** SHA-1 of some bytes. */
export function sha1(bytes: Uint8Array): Uint8Array {
  return new Uint8Array(createHash('sha1').update(bytes).digest())
}
