import type { Test } from 'tap'
import { latin1ToBytes, type LogFields, SILENT_LOG } from '../../../src/base/index.ts'
import { codec } from '../../../src/proto/index.ts'
import { EncodedPieces, RpcError, type RpcServiceTable } from '../../../src/rpc/index.ts'
import { JsonGateway } from '../../../src/store/server/gateway/index.ts'
import {
  createMetrics,
  startHttpServer,
  type HttpAccessPolicy,
  type HttpEndpointsOptions,
} from '../../../src/store/server/http/index.ts'
import { FakeMember } from './fake-member.ts'

export const MESSAGE_BYTES_MAX = 10_000
export const HELD_BYTES_MAX = 50_000_000

/** What the handlers saw, and whether they go on. */
export class Seen {
  metadata: ReadonlyMap<string, string> = new Map()
  /** Of a call that waits for its end: why it ended. */
  ended: unknown
  /** Replies of the endless stream that were taken. */
  sent = 0
  readonly errors: (LogFields | undefined)[] = []
}

/** Services that answer what they are asked, in each of the ways there are. */
function services(seen: Seen): RpcServiceTable {
  const piece = (reply: object) => codec('etcdserverpb.RangeResponse').encode(reply)
  return {
    'etcdserverpb.KV': {
      Put: ({ key, value, lease }, call) => {
        seen.metadata = call.metadata
        if (lease === 1n) throw new RpcError('NotFound', 'etcdserver: requested lease not found')
        if (lease === 2n) throw new RpcError('Unauthenticated', 'etcdserver: invalid auth token')
        if (lease === 3n) throw new Error('odd')
        if (lease === 4n) return { prevKv: { value: new Uint8Array(HELD_BYTES_MAX * 0.4) } }
        return { prevKv: { key, value, modRevision: 2 ** 53 - 1 } }
      },
      Range: async ({ limit, key }) => {
        const kvs = [{ key }, { key }]
        const pieces = [
          piece({ header: { revision: 7 } }),
          piece({ kvs }),
          piece({ kvs, count: 4 }),
        ]
        return EncodedPieces.of(limit === 0 ? pieces : [piece({})])
      },
      DeleteRange: (_, call) =>
        new Promise((_resolve, reject) => {
          call.signal.addEventListener('abort', () => {
            seen.ended = call.signal.reason
            reject(call.signal.reason as Error)
          })
        }),
    },
    'etcdserverpb.Watch': {
      Watch: async (requests, replies, call) => {
        seen.metadata = call.metadata
        for await (const { createRequest, cancelRequest } of requests) {
          if (createRequest?.watchId === 9)
            throw new RpcError('Unavailable', 'etcdserver: no leader')
          const watchId = createRequest?.watchId ?? cancelRequest?.watchId ?? 0
          replies.send({ watchId, created: createRequest !== undefined })
        }
      },
    },
    'etcdserverpb.Maintenance': {
      Snapshot: async (_, replies, call) => {
        const blob = latin1ToBytes('x'.repeat(32_768))
        while (!call.aborted) {
          seen.sent += 1
          if (!replies.send({ blob })) await replies.drained()
        }
        seen.ended = call.signal.reason
      },
    },
  }
}

/** What a site with a gateway serves. */
export function gatewaySite(access?: HttpAccessPolicy): {
  readonly seen: Seen
  readonly site: HttpEndpointsOptions
} {
  const member = new FakeMember()
  const seen = new Seen()
  const site = {
    member,
    metrics: createMetrics(member),
    log: { ...SILENT_LOG, error: (_, fields) => void seen.errors.push(fields) },
    gateway: new JsonGateway(services(seen), {
      messageBytesMax: MESSAGE_BYTES_MAX,
      heldBytesMax: HELD_BYTES_MAX,
    }),
    ...(access === undefined ? {} : { access }),
  } satisfies HttpEndpointsOptions
  return { seen, site }
}

/** The same on a port of its own. */
export async function startGateway(t: Test, access?: HttpAccessPolicy) {
  const { seen, site } = gatewaySite(access)
  const server = await startHttpServer('http://127.0.0.1:0', site)
  t.teardown(() => server.close())
  const post = async (path: string, body: string, headers: Record<string, string> = {}) => {
    const reply = await fetch(server.url + path, { method: 'POST', body, headers })
    return `${reply.status} ${await reply.text()}`
  }
  return { seen, server, post }
}
