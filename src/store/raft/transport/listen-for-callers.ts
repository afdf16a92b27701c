import type { MemberNetwork } from '../../../base/index.ts'
import { TransportError } from './errors.ts'
import { decodeIntroduction } from './introduction.ts'
import { introducedMax } from './limits.ts'
import { decodeEnvelope } from './peer-envelope.ts'
import { probeMethod } from './raft-peer.ts'

/** A member that expects a peer at this address. */
export interface CallingMember {
  readonly id: bigint
  readonly clusterId: bigint
  readonly urls: readonly string[]
}

/** Serves `urls` until `wait` resolves, refuses all calls, and returns the members that called. */
export async function listenForCallers(
  network: MemberNetwork,
  urls: readonly string[],
  wait: () => Promise<unknown>,
): Promise<readonly CallingMember[]> {
  const callers = new Map<bigint, CallingMember>()
  const refusal = new TransportError('undecided', 'this member has no data yet')
  const server = await network.serve(urls, {
    onFrame: () => {},
    onUpload: () => Promise.reject(refusal),
    onCall: async (method, body) => {
      if (method === probeMethod && callers.size < introducedMax) {
        const { header, payload } = decodeEnvelope(body)
        const { from: id, cluster: clusterId } = header
        callers.set(id, { id, clusterId, urls: decodeIntroduction(payload).urls })
      }
      throw refusal
    },
  })
  await wait().finally(() => server.close())
  return [...callers.values()].filter((caller) => caller.urls.length > 0)
}
