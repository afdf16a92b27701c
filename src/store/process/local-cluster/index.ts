/**
 * local-cluster: runs members as child processes, for `keelson up`, chaos runs and tests.
 *
 * A process that is started here is stopped only by its pid. A cluster's ports are recorded in its
 * directory and never change. This folder interacts with a member only through its command line,
 * signals and its log.
 */
export {
  ClusterRecordError,
  LocalCluster,
  readRecord,
  type UpClusterFile,
  type ProcessClusterOptions,
  type UpClusterFileMember,
} from './local-cluster.ts'
export {
  MemberProcess,
  type MemberProcessSpec,
  type OnWarning,
  type MemberLaunchOverrides,
} from './member-process.ts'
