import { PerformanceObserver } from 'node:perf_hooks'
import { getHeapSpaceStatistics, setFlagsFromString } from 'node:v8'

/**
 * Makes full garbage collections rarer. V8 counts buffers, of which a put allocates ten times its
 * size, and would start marking after a few megabytes although the next scavenge frees them. That
 * cost a sixth of the CPU time of a put on three members.
 */
const HEAP_GROWTH = [
  '--heap-growing-percent=200',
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
/** The young generation stops growing at 4 MiB, of which V8 reports a little less as usable. */
const YOUNG_BYTES = 3 * 1024 * 1024
/** More CPU time than the start of an API server takes. */
const START_CPU_MS = 1500
/** A process is under load when it has used this share of a core since the last check. */
const LOADED_SHARE = 0.15
const LOAD_CHECK_MS = 2000

/** Tunes V8 for a long-running server: earlier optimization and fewer full collections. */
export function tuneEngine(): void {
  for (const flag of [...HEAP_GROWTH, ...COMPILED_SOON]) setFlagsFromString(flag)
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
 * Switches to single-threaded scavenges. Call it after loading the state, which mostly survives.
 */
export function collectYoungAtOnce(): void {
  for (const flag of YOUNG_AT_ONCE) setFlagsFromString(flag)
}

/**
 * For a process that is mostly a cache; overrides `HEAP_GROWTH`. Lets the heap grow by 100 %
 * between full collections instead of 200 %. An API write leaves more garbage in the old generation
 * than its object occupies. With 30 %, V8 was marking for most of a burst of writes.
 */
function keepOldSmall(): void {
  setFlagsFromString('--heap-growing-percent=100')
}

/**
 * Favors size until the process is first under load, and speed from then on. The start of an API
 * server runs much code briefly: optimizing it early nearly doubled the start's CPU time, and V8
 * kept the start's garbage for most of a minute.
 */
function staySmallUntilLoaded(): void {
  setFlagsFromString('--optimize-for-size')
  let beforeMs = 0
  const timer = setInterval(() => {
    const { system, user } = process.cpuUsage()
    const usedMs = (system + user) / 1000
    const isLoaded = usedMs > START_CPU_MS && usedMs - beforeMs > LOADED_SHARE * LOAD_CHECK_MS
    beforeMs = usedMs
    if (!isLoaded) return
    clearInterval(timer)
    for (const flag of ['--no-optimize-for-size', ...COMPILED_SOON]) setFlagsFromString(flag)
  }, LOAD_CHECK_MS).unref()
}

/** All of the above, for a process that serves the Kubernetes API. */
export function tuneEngineForObjects(): void {
  for (const flag of HEAP_GROWTH) setFlagsFromString(flag)
  collectYoungAtOnce()
  keepOldSmall()
  staySmallUntilLoaded()
}

/** For a node agent, which mostly waits: a small heap matters more than speed. */
export function tuneEngineForAgent(): void {
  collectYoungAtOnce()
  for (const flag of ['--semi-space-growth-factor=1', '--optimize-for-size'])
    setFlagsFromString(flag)
}

/** For `keelson up`, which relays bytes and waits. An unused compiler is never paged in. */
export function tuneEngineForUp(): void {
  tuneEngineForAgent()
  setFlagsFromString('--no-opt')
}
