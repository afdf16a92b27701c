import { PerformanceObserver } from 'node:perf_hooks'
import { getHeapSpaceStatistics, setFlagsFromString } from 'node:v8'

/**
 * Makes full garbage collections rarer. V8 counts buffers, of which a put allocates ten times its
 * size, and would start marking after a few megabytes although the next scavenge frees them. That
 * cost a sixth of the CPU time of a put on three members.
 */
const HEAP_GROWTH = [
  '--heap-growing-percent=300',
  '--incremental-marking-soft-trigger=80',
  '--incremental-marking-hard-trigger=90',
]
/**
 * Few objects outlive their request, so one thread scavenges as fast as several, and it does not
 * wait for helper threads to be scheduled (140 ms on a busy machine). Buffers are freed at once
 * too: those awaiting the sweeper thread still count, and caused a full collection per 50 MB read.
 */
const YOUNG_AT_ONCE = ['--no-parallel-scavenge', '--no-concurrent-array-buffer-sweeping']
/**
 * Optimizes hot functions after a seventh of V8's usual budget. A lightly loaded member would
 * otherwise need minutes to reach full speed, and a busy one gained a fifth. From Node 22 on, V8's
 * mid-tier compiler fills this gap.
 */
const COMPILED_SOON = process.versions.node.startsWith('20.') ? ['--interrupt-budget=10000'] : []
/** The size of one semi-space. The young generation has two. */
const YOUNG_BYTES = 8 << 20

/** Tunes V8 for a long-running server: earlier optimization and fewer full collections. */
export function tuneEngine(): void {
  for (const flag of [...HEAP_GROWTH, ...COMPILED_SOON]) setFlagsFromString(flag)
}

/**
 * Switches to single-threaded scavenges. Call it after loading the state, which mostly survives.
 */
export function collectYoungAtOnce(): void {
  for (const flag of YOUNG_AT_ONCE) setFlagsFromString(flag)
}

/**
 * Keeps the semi-spaces at 8 MB each, where V8 would grow them to 32 MB in total once ten thousand
 * objects survive. A running process cannot set the limit, only the growth factor, so the factor is
 * adjusted after each collection. When idle, V8 shrinks the space to 1 MB; if it stayed there, a
 * burst would promote its short-lived objects and keep them until a full collection.
 */
export function keepYoungSmall(): void {
  let factor = 1
  const steer = (): void => {
    const young = getHeapSpaceStatistics().find((space) => space.space_name === 'new_space')
    // Not space_size, which includes the second semi-space only while that is in use.
    const room = young ? young.space_used_size + young.space_available_size : YOUNG_BYTES
    const next = Math.max(1, Math.round(YOUNG_BYTES / room))
    if (next !== factor) setFlagsFromString(`--semi-space-growth-factor=${next}`)
    factor = next
  }
  setFlagsFromString('--semi-space-growth-factor=1')
  new PerformanceObserver(steer).observe({ type: 'gc' })
}

/**
 * For a process that is mostly a cache; call it after `tuneEngine`. Lets the heap grow by 100 %
 * between full collections instead of 300 %. An API write leaves more garbage in the old generation
 * than its object occupies. With 30 %, V8 was marking for most of a burst of writes.
 */
export function keepOldSmall(): void {
  setFlagsFromString('--heap-growing-percent=100')
}

/** All of the above, for a process that serves the Kubernetes API. */
export function tuneEngineForObjects(): void {
  tuneEngine()
  collectYoungAtOnce()
  keepYoungSmall()
  keepOldSmall()
}
