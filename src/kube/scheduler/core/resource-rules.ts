import { hostPortsClash, lackingResources, type Amounts } from '../../api/objects/requests.ts'
import { crowded, type FilterRule, type ScoreRule } from './attempt.ts'

const PORTS_TAKEN = crowded("node(s) didn't have free ports for the requested pod ports", 'room')

/** No other pod on the node has one of the pod's host ports. */
export const hostPortFilter: FilterRule = ({ info: { hostPorts } }) => {
  if (hostPorts.length === 0) return undefined
  return ({ pods }) => {
    for (const other of pods.values()) {
      if (hostPortsClash(hostPorts, other.hostPorts)) return PORTS_TAKEN
    }
    return undefined
  }
}

/** The node has room for the pod's requests. */
export const resourceFilter: FilterRule = ({ info: { requests } }) => {
  return ({ used, allocatable }) => {
    const lacking = lackingResources(requests, used, allocatable)
    if (lacking.length === 0) return undefined
    const fitsAlone = (name: string): boolean =>
      name === 'pods' || (requests.get(name) ?? 0) <= (allocatable.get(name) ?? 0)
    return {
      reasons: lacking.map((name) => (name === 'pods' ? 'Too many pods' : `Insufficient ${name}`)),
      waitsFor: 'room',
      isPreemptible: lacking.every(fitsAlone),
    }
  }
}

/** Prefers the nodes with the largest free share of CPU and memory. */
export const leastAllocatedScore: ScoreRule = ({ info }, nodes) => {
  return nodes.map(({ weight, allocatable }) => {
    const cpu = shareOf('cpu', info.weight, weight, allocatable)
    const memory = shareOf('memory', info.weight, weight, allocatable)
    return Math.floor(100 - 50 * (cpu + memory))
  })
}

/** Prefers the nodes on which equal shares of CPU and memory would be in use. */
export const balanceScore: ScoreRule = ({ info: { requests } }, nodes) => {
  if (!requests.get('cpu') && !requests.get('memory')) return undefined
  return nodes.map(({ used, allocatable }) => {
    const cpu = shareOf('cpu', requests, used, allocatable)
    const memory = shareOf('memory', requests, used, allocatable)
    return Math.floor(100 - 50 * Math.abs(cpu - memory))
  })
}

function shareOf(name: string, added: Amounts, used: Amounts, allocatable: Amounts): number {
  const amount = (added.get(name) ?? 0) + (used.get(name) ?? 0)
  return Math.min(1, amount / Math.max(1, allocatable.get(name) ?? 0))
}
