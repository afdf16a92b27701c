import type { Method } from '../../../proto/index.ts'
import { RpcError, type RpcCallContext, type RpcServiceTable } from '../../../rpc/index.ts'
import { intercept } from '../interceptors.ts'
import { html, type MemberHttpResponse } from './answer.ts'

/** How many of the newest and of the slowest calls are kept per method. */
const KEPT = 10

/** A call that has ended. */
interface FinishedCallTrace {
  readonly at: Date
  readonly milliseconds: number
  readonly peer: string
  readonly status: string
}

interface MethodTraces {
  readonly running: Map<RpcCallContext, number>
  newest: readonly FinishedCallTrace[]
  slowest: readonly FinishedCallTrace[]
}

/** Tracks running calls, and each method's newest and slowest. It never records their content. */
export class CallTraces {
  readonly #methods = new Map<Method, MethodTraces>()

  /** Wraps services to trace their calls. This has a small cost per call, so it is opt-in. */
  watch(services: RpcServiceTable): RpcServiceTable {
    return intercept(services, (method) => {
      const traces: MethodTraces = { running: new Map(), newest: [], slowest: [] }
      this.#methods.set(method, traces)
      return {
        begin: (call) => void traces.running.set(call, performance.now()),
        end: (call, error) => ended(traces, call, error),
      }
    })
  }

  /** Renders the `/debug/requests` page. */
  page(): MemberHttpResponse {
    const rows = [...this.#methods]
      .filter(([, { newest, running }]) => newest.length + running.size > 0)
      .map(([{ path }, traces]) => section(path, traces))
    return html(`<!doctype html>
<title>Calls</title>
<h1>Calls of this member</h1>
${rows.join('') || '<p>None yet.</p>\n'}`)
  }
}

function ended(traces: MethodTraces, call: RpcCallContext, error: unknown): void {
  const begun = traces.running.get(call) ?? performance.now()
  traces.running.delete(call)
  const status = error === undefined ? 'OK' : error instanceof RpcError ? error.code : 'Unknown'
  const milliseconds = performance.now() - begun
  const trace = { at: new Date(), milliseconds, peer: call.peer, status }
  traces.newest = [trace, ...traces.newest.slice(0, KEPT - 1)]
  if (milliseconds <= (traces.slowest[KEPT - 1]?.milliseconds ?? 0)) return
  const slower = [...traces.slowest, trace].sort((a, b) => b.milliseconds - a.milliseconds)
  traces.slowest = slower.slice(0, KEPT)
}

function section(path: string, { newest, running, slowest }: MethodTraces): string {
  const now = performance.now()
  const open = [...running].slice(0, KEPT).map(([{ peer }, begun]) => {
    return `<li>${(now - begun).toFixed(0)} ms, ${peer}</li>`
  })
  return `<h2>${path}</h2>
<p>${running.size} running</p>
<ul>${open.join('')}</ul>
<p>Newest</p>
<ul>${newest.map(item).join('')}</ul>
<p>Slowest</p>
<ul>${slowest.map(item).join('')}</ul>
`
}

function item({ at, milliseconds, peer, status }: FinishedCallTrace): string {
  return `<li>${at.toISOString()} ${milliseconds.toFixed(3)} ms ${status}, ${peer}</li>`
}
