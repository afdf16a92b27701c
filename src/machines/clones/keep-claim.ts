import { readlinkSync } from 'node:fs'
import { errorText } from '../../base/index.ts'
import { Node } from '../../kube/api/generated/core.ts'
import { Informer } from '../../kube/client/cache/informer.ts'
import type { KubeClientDeps } from '../../kube/client/deps.ts'
import { hasStatus } from '../../kube/client/kube-client.ts'
import { syncOnDemand } from '../../kube/network/sync-on-demand.ts'
import { textOrEmpty } from '../../os/index.ts'
import type { MachineRecord } from '../layout/machine.ts'
import { CLAIM, claimStep, parseClaim, type NodeOwnerAnnotation } from './claim.ts'
import { markClone, reportClone } from './stand-back.ts'

/** Claims the machine's Node until the signal aborts. Rejects if an earlier machine refuses it. */
export async function keepClaim(
  deps: KubeClientDeps,
  { dir, name, ip }: MachineRecord,
): Promise<void> {
  const { client, log, signal } = deps
  const boot = bootName()
  const refusal = Promise.withResolvers<string | undefined>()
  let rank: number | undefined
  let node: Node | undefined
  const sync = syncOnDemand(deps, "the machine's claim to its Node", async () => {
    if (node === undefined) return
    const step = claimStep({ boot, ip, rank }, claimOn(node))
    if (step.type === 'stand-back') refusal.resolve(step.holderIp)
    if (step.type !== 'write') return
    const { resourceVersion } = node.metadata
    const metadata = { resourceVersion, annotations: { [CLAIM]: JSON.stringify(step.claim) } }
    await client.patch(Node, { name }, { metadata }).catch((error: unknown) => {
      // The watch brings the change that came first.
      if (!hasStatus(error, 404, 409)) throw error
    })
  })
  new Informer(Node, deps, { fieldSelector: `metadata.name=${name}` }).subscribe((now) => {
    node = now
    const claim = claimOn(now)
    if (claim?.boot === boot) rank = claim.rank
    else sync()
  })
  signal.addEventListener('abort', () => refusal.resolve(undefined), { once: true })
  const holderIp = await refusal.promise
  if (holderIp === undefined) return
  const clone = { dir, name, ip, holderIp }
  const cause = await markClone(clone)
  await reportClone(client, clone).catch((error: unknown) => {
    log.warn('cannot write an Event', { error: errorText(error) })
  })
  throw cause
}

function claimOn(node: Node | undefined): NodeOwnerAnnotation | undefined {
  return parseClaim(node?.metadata.annotations?.[CLAIM])
}

/** Machines in containers share their kernel's boot, but not its network namespace. */
function bootName(): string {
  const network = readlinkSync('/proc/self/ns/net').replaceAll(/\D/g, '')
  return `${textOrEmpty('/proc/sys/kernel/random/boot_id').trim()}/${network}`
}
