import { EventEmitter, once } from 'node:events'
import type { ServerResponse } from 'node:http'
import { pipeline } from 'node:stream/promises'
import { errorText, type Clock, type UnixTimestamp } from '../../../base/index.ts'
import {
  logProblems,
  readLogOptions,
  type ContainerLogOptions,
} from '../../api/objects/stream-options.ts'
import { allContainers, HttpError, type AgentApiSources } from './agent-api.ts'
import { runToShow } from './log-choice.ts'
import { followLog } from './log-follow.ts'
import { formatLog } from './log-format.ts'
import { RotatingLogReader } from './rotating-log-reader.ts'

/** Serves `/containerLogs/NAMESPACE/POD/CONTAINER`. */
export class ContainerLogsHandler {
  readonly #state: AgentApiSources
  readonly #clock: Clock
  /** Emits the uid of a pod whose runs have changed. */
  readonly #changes = new EventEmitter().setMaxListeners(0)

  constructor(state: AgentApiSources, clock: Clock, signal: AbortSignal) {
    this.#state = state
    this.#clock = clock
    state.onChange((podUid) => this.#changes.emit(podUid), signal)
  }

  /** Reads the file only as fast as the client reads the response. Rejects with `HttpError`. */
  async serve(
    [namespace = '', name = '', container = '']: readonly string[],
    query: URLSearchParams,
    response: ServerResponse,
    signal: AbortSignal,
  ): Promise<void> {
    const options = validOptions(query)
    const pod = this.#state.podOf(namespace, name)
    if (pod === undefined) throw new HttpError(404, `pod "${name}" does not exist`)
    if (!allContainers(pod).some((one) => one.name === container)) {
      throw new HttpError(404, `container "${container}" not found in pod "${name}"`)
    }
    const { uid } = pod.metadata
    const run = runToShow(pod, await this.#state.runsOf(uid), container, options.previous)
    const path = await this.#state.logPathOf(run.id)
    if (!path) throw new HttpError(400, `unable to retrieve container logs for ${run.id}`)
    const log = new RotatingLogReader(path, options.tailLines)
    const clock = this.#clock
    const batches =
      options.follow && run.state === 'running'
        ? followLog(log, { path, ended: this.#ended(uid, run.id, signal), clock, signal })
        : log.read()
    await this.#send(log, batches, options, response)
  }

  /** Serves `/lastLogs/POD-UID/CONTAINER`. */
  async serveLast(
    [uid = '', container = '']: readonly string[],
    query: URLSearchParams,
    response: ServerResponse,
  ): Promise<void> {
    const options = validOptions(query)
    const path = await this.#state.lastLogOf?.(uid, container)
    if (path === undefined) throw new HttpError(400, `no log of the container ${container} is kept`)
    const log = new RotatingLogReader(path, options.tailLines)
    await this.#send(log, log.read(), options, response)
  }

  async #send(
    log: RotatingLogReader,
    batches: Parameters<typeof formatLog>[0],
    options: ContainerLogOptions,
    response: ServerResponse,
  ): Promise<void> {
    response.writeHead(200, { 'content-type': 'text/plain' }).flushHeaders()
    const view = { ...options, since: sinceOf(options, this.#clock.wallTime()) }
    try {
      await pipeline(formatLog(batches, view), response)
    } finally {
      await log.close()
    }
  }

  /** Resolves when the run has exited or is gone, or when the signal aborts. */
  async #ended(podUid: string, runId: string, signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      const changed = once(this.#changes, podUid, { signal }).catch(() => undefined)
      // A runtime that is down says nothing about the container, which runs on.
      const runs = await this.#state.runsOf(podUid).catch(() => undefined)
      if (runs?.some(({ id, state }) => id === runId && state === 'running') === false) return
      await changed
    }
  }
}

function validOptions(query: URLSearchParams): ContainerLogOptions {
  let options: ContainerLogOptions
  try {
    options = readLogOptions(query)
  } catch (error) {
    throw new HttpError(400, errorText(error))
  }
  const [problem] = logProblems(options)
  if (problem !== undefined) throw new HttpError(422, `${problem.field}: ${problem.why}`)
  return options
}

function sinceOf(
  { sinceSeconds, sinceTime }: ContainerLogOptions,
  now: number,
): UnixTimestamp | undefined {
  if (sinceSeconds === undefined) return sinceTime
  return { seconds: Math.floor(now / 1000) - sinceSeconds, nanos: (now % 1000) * 1e6 }
}
