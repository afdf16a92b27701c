import type { Node, NodeAddress, Service } from '../../api/generated/core.ts'
import type { Resource } from '../../api/objects/resource.ts'
import type { InformerCacheReader } from '../../client/cache/view.ts'
import type { KubeEventDraft } from '../../client/event-recorder.ts'

/**
 * What knows the machines and the network around a cluster. It decides from cached Nodes, Services
 * and its settings. Two controllers write the decisions, with conditions and Events.
 */
export interface CloudProvider {
  /** The resource that holds its settings. A change makes it decide everything again. */
  readonly settings: Resource
  /** Warnings about the settings. */
  readonly review: (view: InformerCacheReader) => readonly KubeEventDraft[]
  /** The machine of a node. Undefined leaves the node to another provider. */
  readonly instanceOf: (node: Node, view: InformerCacheReader) => CloudInstance | undefined
  /** The load balancers of Services, which come oldest first. One that is left out stays as is. */
  readonly balancersOf: (
    services: readonly Service[],
    view: InformerCacheReader,
  ) => ReadonlyMap<Service, LoadBalancerState>
}

/** A machine, as its provider knows it. */
export interface CloudInstance {
  readonly providerId: string
  readonly addresses: readonly NodeAddress[]
}

/** The state of a load balancer. One that has a problem may still have its earlier address. */
export interface LoadBalancerState {
  readonly address: string | undefined
  /** The addresses of nodes, for one without an address of its own. */
  readonly shared?: readonly string[] | undefined
  /** The reason of its condition, if it is not as the Service asks. */
  readonly problem?: string | undefined
  readonly message: string
}
