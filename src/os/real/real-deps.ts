import { createHash, randomFillSync } from 'node:crypto'
import { randomFrom, TIMER_MS_MAX, type Clock, type Random } from '../../base/index.ts'
import { onClockStep } from './clock-steps.ts'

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
  onStep: onClockStep,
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
