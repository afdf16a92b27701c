import { callsOf, ignoreNotFound, type CriCall } from './calls.ts'
import type { CriClient } from './cri-client.ts'
import { OWNED, POD_UID } from './labels.ts'
import { ipsOf, isOnHostNetwork } from './statuses.ts'

/** How a running sandbox is joined to the pod network, by one of its addresses. */
export interface SandboxNetworkAttachment {
  readonly sandboxId: string
  readonly podUid: string
  readonly ip: string
  /** The node's end of its veth pair, and the hardware address of its own end. */
  readonly link: { readonly port: string; readonly mac: string } | undefined
}

/** The part of containerd's verbose status that holds the result of the CNI plugins. */
interface SandboxCniInfo {
  readonly cniResult?: {
    readonly Interfaces?: Readonly<Record<string, { readonly Mac?: string } | null>> | null
  } | null
}

/** Returns a function that lists the running sandboxes with an address. Each is read once. */
export function attachmentLister(cri: CriClient): () => Promise<SandboxNetworkAttachment[]> {
  const call = callsOf(cri)
  let known = new Map<string, readonly SandboxNetworkAttachment[]>()
  return async () => {
    const { items = [] } = await call('ListPodSandbox', { filter: { labelSelector: OWNED } })
    const entries = items
      .filter(({ state }) => state === 'SANDBOX_READY')
      .map(({ id = '' }) => id)
      // containerd's order is random, and would make equal rules look changed.
      .toSorted()
      .map(async (id) => [id, known.get(id) ?? (await read(call, id))] as const)
    known = new Map(await Promise.all(entries))
    return [...known.values()].flat()
  }
}

async function read(call: CriCall, sandboxId: string): Promise<SandboxNetworkAttachment[]> {
  const request = { podSandboxId: sandboxId, verbose: true }
  const { status, info } = (await call('PodSandboxStatus', request).catch(ignoreNotFound)) ?? {}
  if (status === undefined || isOnHostNetwork(status)) return []
  const interfaces =
    (JSON.parse(info?.['info'] ?? '{}') as SandboxCniInfo).cniResult?.Interfaces ?? {}
  const port = Object.keys(interfaces).find((name) => name.startsWith('veth'))
  const mac = interfaces['eth0']?.Mac
  const link = port === undefined || mac === undefined ? undefined : { port, mac }
  const podUid = status.labels?.[POD_UID] ?? ''
  return ipsOf(status).map((ip) => ({ sandboxId, podUid, ip, link }))
}
