import type { Namespace, Pod } from '../../api/generated/core.ts'
import type { NetworkPolicy } from '../../api/generated/networking.ts'
import type { Subnet } from '../subnets.ts'
import type { Range } from './ranges.ts'

/** A pod's port on the node's bridge, and the hardware address behind it. */
export interface Link {
  readonly port: string
  readonly mac: string
}

/** How a running sandbox of this node is joined to the pod network, by one of its addresses. */
export interface Attachment {
  readonly sandboxId: string
  readonly podUid: string
  readonly ip: string
  readonly link: Link | undefined
}

/** All that the rules of one node depend on, in the family of its subnet. */
export interface PolicyInputs {
  readonly policies: readonly NetworkPolicy[]
  readonly pods: readonly Pod[]
  readonly namespaces: readonly Namespace[]
  readonly attachments: readonly Attachment[]
  /** The addresses of this node's pods. */
  readonly subnet: Subnet
  /** Where the node serves the cluster's DNS, if it does. */
  readonly dnsAddress: string | undefined
}

/** A pod at its address. */
export interface Endpoint {
  readonly pod: Pod
  readonly address: bigint
}

/** Ports of one protocol, from `first` to `last`, inclusive. */
export interface Ports {
  readonly protocol: 'tcp' | 'udp' | 'sctp'
  readonly first: number
  readonly last: number
}

/** Allows the connections that match all of its parts. An absent part matches all. */
export interface Grant {
  readonly sources?: readonly Range[] | undefined
  readonly destinations?: readonly Range[] | undefined
  readonly ports?: Ports | undefined
}

/** What one policy allows in one direction. The pods that it selects share the one array. */
export type Grants = readonly Grant[]

/** The directions in which a policy isolates a pod. */
export type Direction = 'ingress' | 'egress'

/** A pod of this node. Any entry in a direction, even an empty one, isolates it there. */
export interface PodRules extends Readonly<Record<Direction, readonly Grants[]>> {
  readonly attachment: Attachment
  readonly address: bigint
}

/** What the tables of a node are made from, in the family of its subnet. */
export interface NodeRules {
  /** The cluster has no policy: `pods` is empty, and only the pods' addresses are guarded. */
  readonly isOpen?: boolean
  readonly pods: readonly PodRules[]
  /** Also those whose pod is unknown. */
  readonly attachments: readonly Attachment[]
  /** Whether VXLAN may join the nodes. */
  readonly hasTunnel: boolean
  /** Where the node serves the cluster's DNS, if it does. */
  readonly dnsAddress?: string | undefined
  readonly subnet: Subnet
  /** Whether bridged packets pass netfilter, which needs the kernel's br_netfilter. */
  readonly isBridgeFiltered: boolean
}
