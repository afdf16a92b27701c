import type { Pod } from '../../../api/generated/core.ts'
import { MESH_SIDECAR } from '../../../api/objects/mesh.ts'
import type { SocketAddressAndPort } from '../../../api/observations.ts'
import { on } from '../commands.ts'
import type { DiagnosisClusterView } from '../evidence.ts'
import { findingOf, nameOf, someOf, type TracedFinding } from '../finding.ts'

/** The ports of the mesh's sidecar. */
const MESH_PORTS = [15_001, 15_006, 15_020, 15_021]

/** The TCP sockets of a pod's own programs. Undefined if they are unknown, or do not decide. */
export function listenersOf(
  pod: Pod,
  evidence: DiagnosisClusterView,
): readonly SocketAddressAndPort[] | undefined {
  const all = [...(pod.spec.initContainers ?? []), ...pod.spec.containers]
  const mayRedirect = all.some(({ securityContext }) => {
    return securityContext?.capabilities?.add?.includes('NET_ADMIN')
  })
  if (mayRedirect) return evidence.skip('the ports of pods that may redirect them')
  const foreign = all.some(({ name }) => name === MESH_SIDECAR) ? MESH_PORTS : []
  return evidence.observe(pod)?.listeners?.filter(({ port }) => !foreign.includes(port))
}

/** Why a TCP port of a pod refuses others. `lead` says what sends them there, and ends with it. */
export function listenFinding(
  pod: Pod,
  port: number,
  lead: string,
  evidence: DiagnosisClusterView,
): TracedFinding | undefined {
  const all = listenersOf(pod, evidence)
  const own = all?.filter((one) => one.port === port) ?? []
  if (all === undefined || own.some(({ address }) => !isLoopback(address))) return undefined
  const look = on(pod, 'logs', '--all-containers')
  const but = `${lead}, but ${nameOf(pod)} listens`
  if (own[0] !== undefined) {
    const message = `${but} only on ${own[0].address}, and not on 0.0.0.0.`
    return findingOf('ListensOnLoopback', message, { look })
  }
  const ports = [...new Set(all.map((one) => String(one.port)))]
  if (ports.length > 0)
    return findingOf('ListensElsewhere', `${but} on ${someOf(ports)}.`, { look })
  const [container] = pod.spec.containers
  const log = evidence.logOf(pod, container?.name ?? '', false)
  return findingOf('NotListening', `${but} on no port.`, {
    look,
    lead: container && { pod, container, log },
  })
}

/** The number of a port that a pod's containers may have named. */
export function portNumber({ spec }: Pod, port: number | string | undefined): number | undefined {
  if (typeof port !== 'string') return port
  const all = [...spec.containers, ...(spec.initContainers ?? [])]
  return all.flatMap(({ ports = [] }) => ports).find(({ name }) => name === port)?.containerPort
}

export function isLoopback(host: string): boolean {
  return /^(127\.|::1$|localhost$)/.test(host)
}
