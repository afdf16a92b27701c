import { Session } from 'node:inspector'
import { setTimeout } from 'node:timers/promises'

/** The CPU sampling interval. */
const CPU_INTERVAL_US = 1000

/** V8 can take only one profile at a time. */
let busy = false

/** Takes a CPU profile of the main thread. Undefined if another profile is in progress. */
export function profileCpu(milliseconds: number, signal: AbortSignal): Promise<unknown> {
  return record('Profiler', milliseconds, signal, async (post) => {
    await post('Profiler.setSamplingInterval', { interval: CPU_INTERVAL_US })
    await post('Profiler.start')
    return () => post('Profiler.stop')
  })
}

/**
 * Samples the allocations that are still live at the end. Undefined if a profile is in progress.
 */
export function profileAllocations(milliseconds: number, signal: AbortSignal): Promise<unknown> {
  return record('HeapProfiler', milliseconds, signal, async (post) => {
    await post('HeapProfiler.startSampling')
    return () => post('HeapProfiler.stopSampling')
  })
}

type V8InspectorCall = (
  method: string,
  parameters?: object,
) => Promise<{ readonly profile?: unknown }>

async function record(
  domain: string,
  milliseconds: number,
  signal: AbortSignal,
  start: (post: V8InspectorCall) => Promise<() => ReturnType<V8InspectorCall>>,
): Promise<unknown> {
  if (busy) return undefined
  busy = true
  const session = new Session()
  session.connect()
  const post: V8InspectorCall = (method, parameters = {}) =>
    new Promise((resolve, reject) => {
      session.post(method, parameters, (error, result) => {
        if (error === null) resolve(result ?? {})
        else reject(new Error(`${method}: ${error.message}`))
      })
    })
  try {
    await post(`${domain}.enable`)
    const stop = await start(post)
    // Stop early if the client disconnects.
    await setTimeout(milliseconds, undefined, { signal }).catch(() => {})
    const { profile } = await stop()
    await post(`${domain}.disable`)
    return profile
  } finally {
    session.disconnect()
    busy = false
  }
}
