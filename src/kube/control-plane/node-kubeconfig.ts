import { MASTERS } from '../apiserver/authn/user.ts'
import { kubeconfigText } from './kubeconfig-text.ts'

/** The node that a kubeconfig is for, and its API. */
export interface NodeKubeconfig {
  readonly keysDir: string
  /** The URL of the API, as the node reaches it. */
  readonly server: string
  readonly name: string
  /** The node's IP address, under which the API server calls its agent. */
  readonly address: string
}

/**
 * The text of a node's kubeconfig. Its certificate is also the agent's serving certificate. It is
 * in `system:masters`, because the API server authorizes no other group.
 */
export function nodeKubeconfig(node: NodeKubeconfig): Promise<string> {
  return kubeconfigText(node.keysDir, node.server, {
    name: `system:node:${node.name}`,
    groups: ['system:nodes', MASTERS],
    hosts: [node.address],
    isAlsoClient: true,
  })
}
