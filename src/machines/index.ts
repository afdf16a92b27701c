/**
 * machines: a cluster on real machines. A folder has both what runs for its subject and the
 * commands for it.
 *
 * - layout/: the files, ports, address ranges and systemd unit of a machine.
 * - settings/: the flags of `init` and `join`, and the settings that all machines follow.
 * - member/: `keelson server`: a member of the store with its control plane and console.
 * - agent/: the process of a node.
 * - containerd/: a machine's own container runtime.
 * - process/: the components of a running machine.
 * - vote-only/: a machine that is a member of the store and nothing else.
 * - clones/: what happens if two machines have one certificate.
 * - init-and-join/: a machine's first start, its service, and the tokens for joining.
 * - upgrade/: `keelson upgrade`.
 * - removal/: takes a machine out of its cluster, and `keelson reset`.
 * - certificates/: their renewal, rotation and revocation, and users' kubeconfigs.
 * - find-cluster/: which cluster a command means, and the clients for it.
 * - status/: `keelson status`, and the list of machines.
 * - doctor/: whether a host can run a node, the self-test, and the bundle for a bug report.
 * - volume-commands/: lists and moves local volumes, and settles their failovers.
 * - backups/: `keelson backup`, and the backups of volumes.
 * - restores/: brings back claims, namespaces, volumes and whole clusters.
 * - like-k3s/: what becomes of k3s's settings.
 * - takeover/: moves a machine of k3s or kubeadm to Keelson, and back.
 *
 * It is imported file by file, so that a process loads only what it runs. It parses no command line
 * and prints no results, which is the job of cli/.
 */
export { findOwnCluster } from './find-cluster/index.ts'
