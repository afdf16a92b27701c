// The settings of V8. docs/architecture/runtime.md says what each gains.
import { PerformanceObserver } from 'node:perf_hooks'
import { getHeapSpaceStatistics, setFlagsFromString } from 'node:v8'

/** The young generation stops growing at 4 MiB, of which V8 reports a little less as usable. */
const YOUNG_BYTES = 3 * 1024 * 1024

/**
 * Optimized code calls some of Node's functions directly, such as `Buffer.byteLength` and `write`.
 * If one of them causes a garbage collection, the V8 of Node 26 can abort the process.
 */
export function avoidFastApiCalls(): void {
  setFlagsFromString('--no-turbo-fast-api-calls')
}

/** For a member. */
export function tuneEngine(): void {
  avoidFastApiCalls()
  // V8 counts buffers, of which a put allocates ten times its size. It would start a full
  // collection after a few megabytes, although the next scavenge frees them.
  setFlagsFromString('--heap-growing-percent=200')
  // It would also start one whenever the buffers have grown by 64 MB, however large the heap is.
  // Later versions of V8 have no such rule, and complain about the flag.
  if (process.versions.v8.startsWith('14.6.')) {
    setFlagsFromString('--external-memory-accounted-in-global-limit')
  }
  keepYoungSmall()
}

/**
 * V8 would grow each half of the young generation to 16 MiB or more, and dead buffers stay until
 * the next scavenge. Its limit is fixed at Node's start, so growth is switched off at the wanted
 * size, and on again when V8 has shrunk the generation of an idle process.
 */
function keepYoungSmall(): void {
  let mayGrow = true
  const observer = new PerformanceObserver(() => {
    const young = getHeapSpaceStatistics().find(({ space_name }) => space_name === 'new_space')
    if (young === undefined) return
    const isSmall = young.space_used_size + young.space_available_size < YOUNG_BYTES
    if (isSmall === mayGrow) return
    mayGrow = isSmall
    setFlagsFromString(`--semi-space-growth-factor=${mayGrow ? 2 : 1}`)
  })
  observer.observe({ entryTypes: ['gc'] })
}

/**
 * Scavenges on one thread, which need not wait for helpers to be scheduled, and frees buffers at
 * once. It suits a process in which few objects survive, so call it after loading the state.
 */
export function collectYoungAtOnce(): void {
  setFlagsFromString('--no-parallel-scavenge')
  setFlagsFromString('--no-concurrent-array-buffer-sweeping')
}

/** For a control plane. Its heap is mostly a cache, which V8 would let grow fourfold. */
export function tuneEngineForObjects(): void {
  avoidFastApiCalls()
  setFlagsFromString('--heap-growing-percent=100')
}

/** For an agent, `up` and a vote-only member, to which a small heap matters more than speed. */
export function tuneEngineForSize(): void {
  avoidFastApiCalls()
  collectYoungAtOnce()
  setFlagsFromString('--semi-space-growth-factor=1')
  setFlagsFromString('--optimize-for-size')
}
