/**
 * admin: the commands that act on a cluster, and then end. Each of its folders imports only from
 * those before it in this list, which `test/tidy` reads.
 *
 * - target/: which cluster a command means, and the clients for it.
 * - volumes/: lists and moves volumes, and settles failovers.
 * - health/: the checks of a running cluster.
 * - doctor/: the checks of one machine, and the bundle for a bug report.
 * - backups/: takes and verifies a backup now.
 * - restores/: brings back the files of claims, namespaces and whole clusters.
 * - access/: tokens, kubeconfigs, revocations and the rotation of keys.
 * - machines/: lists and removes machines, and changes the settings of all.
 * - foreign/: the objects of k3s and kubeadm, and what Keelson makes of them.
 * - life/: what happens to this machine: `init`, `join`, `upgrade`, `recover` and `reset`.
 * - takeover/: moves a machine of k3s or kubeadm to Keelson, and back.
 * - federation/: joins clusters to a hub.
 *
 * It is imported file by file, so that a command loads only what it runs. Nothing that serves may
 * import it. It parses no command line and prints no results, which is the job of cli/.
 */
export { findOwnCluster } from '../machines/find-cluster/index.ts'
