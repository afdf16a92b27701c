import { spawn } from 'node:child_process'
import { createInterface } from 'node:readline'
import { setTimeout as wait } from 'node:timers/promises'
import type { TlsFiles } from '../../harness/store/mutual-tls.ts'
import { buildClient } from './go-clients.ts'
import type { Outcome } from './outcome.ts'
import type { Run } from './scenario.ts'

/** A client is killed after this time, so that a store that never answers fails the run. */
const LONGEST_MS = 600_000

/** A workload of `clients/load`, where each is described. */
export interface LoadSpec {
  readonly workload:
    | 'puts'
    | 'gets'
    | 'leases'
    | 'watchers'
    | 'lateRenewals'
    | 'burst'
    | 'logins'
    | 'largeTxns'
    | 'largeNumbers'
    | 'connections'
    | 'compactions'
    | 'quota'
    | 'quiet'
    | 'putFlood'
    | 'listFlood'
    | 'watchFlood'
    | 'overload'
  readonly endpoints: readonly string[]
  readonly tls?: TlsFiles | undefined
  /** The number of callers, leases or watchers. Default 1. */
  readonly count?: number
  /** The number of clients that they share. Default 1. */
  readonly connections?: number
  /** Default 16. */
  readonly valueBytes?: number
  /** A caller's pause between two requests. Default 20. */
  readonly pauseMs?: number
  /** The deadline of a request, and of the watchers' catching up. Default 30,000. */
  readonly timeoutMs?: number
  /** In seconds. Default 10. */
  readonly ttl?: number
  /** Whether the client is built with Go's optimizer, as a measurement needs it. */
  readonly isOptimized?: boolean
}

/** 20 puts and 20 gets a second, and one lease. */
export const QUIET_CLIENT: Omit<LoadSpec, 'endpoints'> = {
  workload: 'quiet',
  pauseMs: 50,
  timeoutMs: 5000,
  ttl: 5,
}

/** A flag for members under a flood of writes, which would fill the default quota. */
export const FLOOD_QUOTA = `--quota-backend-bytes=${8 * 2 ** 30}`

/** A running process with etcd's Go client. */
export interface Load {
  /** Stops the process for a time, as a long garbage collection or a frozen VM does. */
  stall(ms: number): Promise<void>
  /** Ends the workload. The store must serve reads by then, or within a minute. */
  finish(): Promise<Outcome>
}

/** Resolves once the workload runs. `prefix` is a command that executes it, such as `nsenter`. */
export async function startLoad(
  run: Run,
  spec: LoadSpec,
  prefix: readonly string[] = [],
): Promise<Load> {
  const client = await buildClient('load', spec.isOptimized)
  const [program, ...args] = [...prefix, client, JSON.stringify(spec)]
  const child = spawn(program, args, { timeout: LONGEST_MS, killSignal: 'SIGKILL' })
  run.defer(() => child.kill('SIGKILL'))
  let errors = ''
  child.stderr.on('data', (chunk) => (errors += String(chunk)))
  const lines = createInterface(child.stdout)[Symbol.asyncIterator]()
  const nextLine = async (): Promise<string> => {
    const line = await lines.next()
    if (line.done !== true) return line.value
    throw new Error(`the workload ${spec.workload} failed on ${run.contender.name}: ${errors}`)
  }
  await nextLine()
  return {
    stall: async (ms) => {
      child.kill('SIGSTOP')
      await wait(ms)
      child.kill('SIGCONT')
    },
    finish: async () => {
      child.stdin.destroy()
      return JSON.parse(await nextLine()) as Outcome
    },
  }
}
