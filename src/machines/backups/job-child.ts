import { runJobChild } from '../../store/backup/jobs/job-child.ts'
import type { ClusterJobCalls } from './jobs.ts'

/** The child process of the backups' jobs, with those of the cluster half. */
export function runBackupJobChild(): Promise<never> {
  return runJobChild<ClusterJobCalls>({
    jobs: ({ signal, perform, abandonable }) => ({
      volumes: (order) =>
        perform(import('./volumes/scheduled.ts').then((it) => it.takeVolumes(order, signal))),
      marks: (order) =>
        abandonable(
          import('./volumes/scheduled.ts').then((it) => it.markAsScheduled(order, signal)),
        ),
      inspect: ({ file }) =>
        abandonable(import('../restores/cluster/inspect.ts').then((it) => it.inspect(file))),
    }),
    lockOfVolumes: async (location, passwordFile, signal) => {
      const { repositoryAt } = await import('./repository/repository.ts')
      const { lockOf } = await import('./repository/password-check.ts')
      return lockOf(await repositoryAt(location, passwordFile), signal)
    },
    volumesToVerify: async (order, signal) =>
      (await import('./verify/scheduled.ts')).volumesToVerify(order, signal),
  })
}
