/**
 * member/real-world: Node's own time and randomness, by themselves.
 *
 * For those who talk to a member and are none: the room's other door loads all that a member is
 * made of, which costs a command more than what it does.
 */
import { createHash, randomFillSync } from 'node:crypto'
import { randomFrom, TIMER_MS_MAX } from '../../base/index.ts'
import type { Clock, Random } from '../../base/index.ts'

export { createFile, makeFolder, replaceFile, syncFolder } from '../disk/level/files.ts'

/** Node's own time. */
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
