/**
 * kube: a small Kubernetes. Each folder imports only from those before it in this list, which
 * `test/tidy` reads.
 *
 * - api/: the kinds, their types and their rules.
 * - client/: a client of any Kubernetes API, its caches, and the runner of controllers.
 * - migrations/: what converts or finds the keys, objects and files of earlier releases.
 * - pki/: the cluster's CAs, which sign certificates and never decide who gets one.
 * - health/: the checks of nodes, volumes and access.
 * - csi-protocol/: the calls of storage drivers.
 * - apiserver/: the API server.
 * - controllers/: the built-in controllers.
 * - scheduler/: chooses the nodes of pods.
 * - node/: runs the pods of one node.
 * - network/: Services, DNS, network policies and the network of pods.
 * - addons/: Ingress, Helm, local volumes, images, the registry, the mesh and others.
 * - settings/: the flags of the control plane and of nodes.
 * - control-plane/: puts the API server, the controllers and the scheduler into a process.
 * - federation/: the commands that join clusters to a hub.
 * - insight/: `plan`, `why` and `rewind`, as clients of any Kubernetes API.
 * - sdk/: `keelson/kube`, for users' own controllers.
 *
 * It reaches the store's data only through `client`, and is imported file by file.
 */
export type { KubeClient } from './client/kube-client.ts'
