import type { KubeObject } from './resource.ts'

import { NANO, parseQuantity } from '../quantity.ts'

/** The label, with the value `true`, of a Node whose containers are only simulated. */
export const SIMULATED_LABEL = 'keelson.io/simulated'

/** `true` on a simulated Node whose user wanted containers, which the host cannot run. */
export const FALLBACK_LABEL = 'keelson.io/simulated-fallback'

/** What the user of such a node is told, at a write and on the pod. */
export const NOTHING_RUNS =
  'pods are simulated because this host cannot run containers: they report success, but nothing ' +
  'executes; run keelson doctor --for up'

/** The prefix of the annotations that say how a simulated pod behaves. */
export const SIMULATED_PREFIX = 'simulated.keelson.io/'

const USAGE_MAX = 2 ** 60

/** The cores or bytes that an annotation makes a simulated pod use. Undefined if malformed. */
export function parseUsage(text: string): number | undefined {
  const amount = Number(parseQuantity(text)?.nano) / Number(NANO)
  return amount >= 0 && amount <= USAGE_MAX ? amount : undefined
}

/** Whether a node, or a volume of one, is only simulated. */
export function isSimulated({ metadata }: KubeObject): boolean {
  return metadata.labels?.[SIMULATED_LABEL] === 'true'
}

/** Whether there are nodes and all are simulated, so that no pod answers a request. */
export function areAllSimulated(nodes: readonly KubeObject[]): boolean {
  return nodes.length > 0 && nodes.every(isSimulated)
}
