import { setTimeout as wait } from 'node:timers/promises'
import { assert, KeelsonError } from '../../base/index.ts'
import { method, type WatchResponse } from '../../proto/index.ts'
import { http2Engine } from '../../rpc/http2/index.ts'
import { RpcError, type RpcChannel } from '../../rpc/index.ts'

/** The result of the smoke test, one line for each step. */
export interface SmokeReport {
  readonly lines: readonly string[]
}

/** The cluster gave a wrong answer. */
export class SmokeTestError extends KeelsonError<'wrongAnswer'> {}

interface SmokeTestConnection {
  readonly channel: RpcChannel
  /** The member's name. */
  readonly name: string
}

const KEY = 'keelson/hello'
const DEADLINE_MS = 10_000
const RETRY_MS = 500
/** How a slow cluster, or one that is electing a leader, fails. */
const TEMPORARY = new Set(['Unavailable', 'DeadlineExceeded'])

/**
 * Puts, gets and watches one key, each through a different member if there are several. Retries
 * timeouts until the signal aborts. A cluster that refuses the test, as one with authentication
 * does, is serving: the refusal becomes the report.
 */
export async function runSmokeTest(
  endpoints: readonly string[],
  signal: AbortSignal,
): Promise<SmokeReport> {
  for (;;) {
    try {
      return { lines: await attempt(endpoints) }
    } catch (error) {
      if (!(error instanceof RpcError)) throw error
      if (!TEMPORARY.has(error.code)) return { lines: [`put   ${KEY} refused: ${error.message}`] }
      await wait(RETRY_MS, undefined, { signal })
    }
  }
}

async function attempt(endpoints: readonly string[]): Promise<readonly string[]> {
  const channels = endpoints.map((endpoint) => http2Engine.connect(endpoint))
  const connection = (step: number): SmokeTestConnection => {
    const at = step % channels.length
    const channel = channels[at]
    assert(channel !== undefined, 'a cluster has a member')
    return { channel, name: `m${at + 1}` }
  }
  try {
    return await putGetWatch(connection(0), connection(1), connection(2))
  } finally {
    for (const channel of channels) channel.close()
  }
}

/** The checks allow for the late put of an earlier attempt. */
async function putGetWatch(
  writer: SmokeTestConnection,
  reader: SmokeTestConnection,
  watcher: SmokeTestConnection,
): Promise<readonly string[]> {
  const key = Buffer.from(KEY)
  const value = Buffer.from(`it is ${new Date().toISOString()}`)
  const options = { deadlineMs: DEADLINE_MS }
  const stream = watcher.channel.stream(method('etcdserverpb.Watch', 'Watch'), options)
  const replies = stream[Symbol.asyncIterator]()
  stream.send({ createRequest: { key } })
  await next(replies)

  const begin = performance.now()
  const put = method('etcdserverpb.KV', 'Put')
  const { header } = await writer.channel.unary(put, { key, value }, options)
  const putMs = performance.now() - begin
  const revision = header?.revision ?? 0
  const range = method('etcdserverpb.KV', 'Range')
  const { kvs } = await reader.channel.unary(range, { key, revision }, options)
  const found = Buffer.from(kvs[0]?.value ?? []).toString()
  if (found !== value.toString())
    throw new SmokeTestError('wrongAnswer', 'a get did not return the value that was just put')
  const seen: number[] = []
  while ((seen.at(-1) ?? 0) < revision) {
    seen.push(...(await next(replies)).events.map(({ kv }) => kv?.modRevision ?? 0))
  }
  stream.cancel()
  if (!seen.includes(revision))
    throw new SmokeTestError('wrongAnswer', 'a watch did not report the value that was just put')
  return [
    `put   ${KEY} through ${writer.name}: revision ${revision}, ${putMs.toFixed(1)} ms`,
    `get   ${KEY} through ${reader.name}: "${found}"`,
    `watch ${KEY} through ${watcher.name}: saw revision ${revision}`,
  ]
}

async function next(replies: AsyncIterator<WatchResponse>): Promise<WatchResponse> {
  const reply = await replies.next()
  if (reply.done === true) throw new SmokeTestError('wrongAnswer', 'the watch ended early')
  return reply.value
}
