/**
 * run: the processes of Keelson, each put together from the folders before this one.
 *
 * - settings/: every setting, declared once. supervisor/: how parts start, stop and restart.
 * - member/, control-plane/, agent/, console/, backups/: one process each.
 * - restores/: the commands that bring a claim's or a namespace's files back.
 * - up/: a cluster on this machine, on local-cluster/. machine/: `init` and `join`.
 * - doctor/: the checks of the host, for these and for `keelson doctor`.
 * - own-cluster/: finds either on this host, for `keelson status`, `backup` and `kubectl`.
 * - move/: a member that takes over from a running etcd.
 * - federation/: joins clusters to a hub. log/: the servers' logs.
 *
 * It is imported file by file, so that a process loads only what it runs. It parses no command line
 * and prints no results, which is the job of cli/.
 */
export { KEELSON_VERSION } from './version.ts'
