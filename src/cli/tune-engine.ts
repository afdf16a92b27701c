import { PerformanceObserver } from 'node:perf_hooks'
import { getHeapSpaceStatistics, setFlagsFromString } from 'node:v8'

/**
 * V8 goes through all of the heap less often. It counts buffers as well, of which a put makes ten
 * times its size, and would begin once they come to a few megabytes, though the next collection of
 * the young frees them: that took a sixth of the CPU time of a put on three members.
 */
const HEAP_GROWTH = [
  '--heap-growing-percent=300',
  '--incremental-marking-soft-trigger=80',
  '--incremental-marking-hard-trigger=90',
]
/**
 * Little of what a request makes outlives it, so one thread collects the young as fast as several;
 * and it need not wait until the others get a processor, which took 140 ms on a busy machine.
 * Buffers are freed at once then: what waits for another thread still counts, and had V8 go through
 * all of the heap for every 50 MB of pages that were read.
 */
const YOUNG_AT_ONCE = ['--no-parallel-scavenge', '--no-concurrent-array-buffer-sweeping']
/**
 * What runs often is compiled well after a seventh of V8's usual wait. A member that has few calls
 * a second would need minutes to become as fast as it can, and one with many gained a fifth too.
 * From Node 22 on another compiler fills that gap.
 */
const COMPILED_SOON = process.versions.node.startsWith('20.') ? ['--interrupt-budget=10000'] : []
/** The room of the young; V8 takes as much again to move them to. */
const YOUNG_BYTES = 4 << 20

/** What serves many for long is compiled soon, and its heap gone through seldom. */
export function tuneEngine(): void {
  for (const flag of [...HEAP_GROWTH, ...COMPILED_SOON]) setFlagsFromString(flag)
}

/** Once the state is read: nearly all of that stays. */
export function collectYoungAtOnce(): void {
  for (const flag of YOUNG_AT_ONCE) setFlagsFromString(flag)
}

/**
 * The young get two times 4 MB, where V8 would give them 32 MB once ten thousand objects stay.
 * A process that runs cannot be given a limit, only be told how to grow. That is decided after
 * each collection: at rest V8 cuts the room to 1 MB, and if it stayed so, all that is under way in
 * a busy moment would be taken for old, and kept until all of the heap is gone through.
 */
export function keepYoungSmall(): void {
  let factor = 1
  const steer = (): void => {
    const young = getHeapSpaceStatistics().find((space) => space.space_name === 'new_space')
    // Not its size, which counts the second half only while that is in use.
    const room = young ? young.space_used_size + young.space_available_size : YOUNG_BYTES
    const next = Math.max(1, Math.round(YOUNG_BYTES / room))
    if (next !== factor) setFlagsFromString(`--semi-space-growth-factor=${next}`)
    factor = next
  }
  setFlagsFromString('--semi-space-growth-factor=1')
  new PerformanceObserver(steer).observe({ type: 'gc' })
}

/**
 * After `tuneEngine`, for a process that is mostly a cache: garbage may add a third to what stays,
 * not three times as much. A write through the API leaves more among the old than its object takes.
 */
export function keepOldSmall(): void {
  setFlagsFromString('--heap-growing-percent=30')
}
