// What the mesh add-on, the node agent and the console agree on.
import type { Pod } from '../generated/core.ts'

/** The label that puts a namespace into the mesh: `permissive` or `strict`. */
export const MESH_MODE_LABEL = 'mesh.keelson.io/mode'

/** The name of the injected container. */
export const MESH_SIDECAR = 'keelson-proxy'

/** The user of the sidecar. Its own connections are not redirected. */
export const MESH_USER = 1337

/** The ports of the sidecar. */
export const MESH_PORTS = {
  outbound: 15001,
  inbound: 15006,
  metrics: 15020,
  /** Nothing listens here. It answers only through the redirect, and so proves that to be set. */
  startup: 15021,
} as const

/** The sidecar calls its own pod's containers from this address, which ends the redirect. */
export const MESH_DELIVERY_ADDRESS = '127.0.0.6'

/** Whether a pod has the sidecar. Unlike a label, that cannot change. */
export function hasMeshSidecar({ spec }: Pod): boolean {
  if (spec.hostNetwork === true) return false
  return spec.initContainers?.some(({ name }) => name === MESH_SIDECAR) === true
}
