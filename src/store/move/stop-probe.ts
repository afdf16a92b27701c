import { connect } from 'node:net'
import { sleep } from '../../base/index.ts'
import { realClock } from '../../os/index.ts'
import { method } from '../../proto/index.ts'
import { http2Engine } from '../../rpc/http2/index.ts'
import { parseEndpoint, RpcError, type RpcChannel, type RpcClientTls } from '../../rpc/index.ts'
import type { MoveSourceMember } from '../state/apply/index.ts'
import { SILENT_MS, type SourceServingState } from './protocol.ts'

const STATUS = method('etcdserverpb.Maintenance', 'Status')
const WATCH = method('etcdserverpb.Watch', 'Watch')
const NO_ANSWER = ['Unavailable', 'DeadlineExceeded', 'Canceled', 'Internal']
const PROBE_MS = 25

/**
 * Watches whether one member of the source has stopped. A closed port does not prove that: after
 * SIGTERM etcd serves its open streams for seconds, so clients would renew their leases there while
 * Keelson expires them. The probe keeps a stream open to see when they end.
 */
export class SourceStopProbe {
  readonly member: MoveSourceMember
  state: SourceServingState = 'serving'
  readonly #channel: RpcChannel
  readonly #closing = new AbortController()
  #hasStream = false

  constructor(member: MoveSourceMember, tls: RpcClientTls) {
    this.member = member
    this.#channel = http2Engine.connect(member.url, { tls })
    // It rejects only when it is closed.
    this.#run().catch(() => undefined)
  }

  close(): void {
    this.#closing.abort()
    this.#channel.close()
  }

  async #run(): Promise<never> {
    let answeredAt = performance.now()
    for (;;) {
      if ((await callFailure(this.#channel, SILENT_MS)) === undefined) {
        answeredAt = performance.now()
        this.state = 'serving'
        if (!this.#hasStream) void this.#holdStream()
      } else if (await refusesConnections(this.member.url)) {
        this.state = this.#hasStream ? 'closing' : 'stopped'
      } else this.state = performance.now() - answeredAt < SILENT_MS ? 'serving' : 'silent'
      await sleep(realClock, PROBE_MS, this.#closing.signal)
    }
  }

  /** A watch stream without a watch needs no login. */
  async #holdStream(): Promise<void> {
    this.#hasStream = true
    try {
      for await (const _ of this.#channel.stream(WATCH));
    } catch {
      // Its end is all that counts.
    }
    this.#hasStream = false
  }
}

/** Why a server gives no answer, or undefined if it gives one. A refusal is an answer too. */
export async function callFailure(
  channel: RpcChannel,
  deadlineMs: number,
): Promise<string | undefined> {
  try {
    await channel.unary(STATUS, {}, { deadlineMs })
    return undefined
  } catch (error) {
    if (!(error instanceof RpcError)) throw error
    return NO_ANSWER.includes(error.code) ? error.message : undefined
  }
}

/** Whether the host itself says that nothing listens at `url`. */
export function refusesConnections(url: string): Promise<boolean> {
  const endpoint = parseEndpoint(url)
  return new Promise((resolve) => {
    const socket = connect({ ...endpoint, timeout: SILENT_MS })
    const end = (isRefused: boolean): void => {
      socket.destroy()
      resolve(isRefused)
    }
    socket.once('connect', () => end(false)).once('timeout', () => end(false))
    socket.once('error', (error) => {
      const errors: NodeJS.ErrnoException[] =
        error instanceof AggregateError ? error.errors : [error]
      // A name may also have an address of a family that this host lacks.
      const codes = errors.map(({ code }) => code).filter((code) => code !== 'EADDRNOTAVAIL')
      end(codes.length > 0 && codes.every((code) => code === 'ECONNREFUSED' || code === 'ENOENT'))
    })
  })
}
