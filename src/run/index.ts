/**
 * run: the processes of Keelson, each put together from the folders before this one. Each of its
 * folders imports only from those before it in this list, which `test/tidy` reads.
 *
 * - settings/: every setting, declared once.
 * - log/: the servers' logs.
 * - supervisor/: how parts start, stop and restart.
 * - layout/: the files, ports, address ranges and systemd unit of a machine or a local cluster.
 * - gateway/: a TCP proxy in front of the members.
 * - containerd/: a machine's own container runtime.
 * - like/: what a cluster with `--like k3s` has, and what becomes of k3s's settings.
 * - isolation/: the namespaces and cgroups that keep local nodes apart from the host.
 * - host-checks/: whether this host can run a node. A check never changes the host.
 * - member-options/: a member's TLS, listeners and limits, as its settings define them.
 * - self-test/: starts pods through the API, and does with them what a user would.
 * - control-plane/: the process of the API server, the controllers and the scheduler.
 * - console/: the process of the web console.
 * - backups/: the scheduled backups and their proofs.
 * - move/: a member that takes over from a running etcd.
 * - member/: the process of a member.
 * - agent/: the process of a node.
 * - machine/: a machine of `init` or `join`, which runs all of these.
 * - local-cluster/: members as child processes.
 * - up/: a cluster on this computer.
 * - envtest/: stand-ins for the programs of controller-runtime's tests.
 *
 * It is imported file by file, so that a process loads only what it runs. It parses no command line
 * and prints no results, which is the job of cli/.
 */
export { KEELSON_VERSION } from '../os/program/version.ts'
