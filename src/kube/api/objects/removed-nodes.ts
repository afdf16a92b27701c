/**
 * The ConfigMap in which each key is the name of a node, and its value a time. The API refuses the
 * certificates that this node got until then.
 */
export const REMOVED_NODES = { namespace: 'kube-system', name: 'keelson-removed-nodes' } as const
