import { alarmCommand } from './commands/alarm.ts'
import { authCommand } from './commands/auth.ts'
import { checkCommand } from './commands/check.ts'
import type { CtlCommand } from './command.ts'
import { compactionCommand } from './commands/compaction.ts'
import { completionCommands } from './commands/completion.ts'
import { defragCommand } from './commands/defrag.ts'
import { delCommand } from './commands/del.ts'
import { downgradeCommand } from './commands/downgrade.ts'
import { electCommand } from './commands/elect.ts'
import { endpointCommand } from './commands/endpoint.ts'
import { getCommand } from './commands/get.ts'
import { hashKvCommand } from './commands/hashkv.ts'
import { historyCommand } from './past/history.ts'
import { leaseCommand } from './commands/lease.ts'
import { limitCommand } from './load/limit.ts'
import { lockCommand } from './commands/lock.ts'
import { makeMirrorCommand } from './commands/make-mirror.ts'
import { memberCommand } from './commands/member.ts'
import { migrateCommand } from './commands/migrate.ts'
import { moveLeaderCommand } from './commands/move-leader.ts'
import { optionsCommand } from './args/options-command.ts'
import { putCommand } from './commands/put.ts'
import { rewindCommand } from './past/rewind.ts'
import { roleCommand } from './commands/role.ts'
import { shellCommand } from './commands/shell.ts'
import { snapshotCommand } from './commands/snapshot.ts'
import { statusCommand } from './commands/status.ts'
import { topCommand } from './commands/top.ts'
import { txnCommand } from './commands/txn.ts'
import { userCommand } from './commands/user.ts'
import { versionCommand } from './commands/version.ts'
import { watchCommand } from './commands/watch.ts'
import { ROOT } from './root-command.ts'

function grouped(group: string, ...commands: readonly CtlCommand[]): CtlCommand[] {
  return commands.map((command) => ({ ...command, group }))
}

/** The full command tree: etcdctl's commands and Keelson's additions. */
export const PROGRAM: CtlCommand = {
  ...ROOT,
  children: [
    ...grouped(
      'Key-value commands:',
      getCommand,
      putCommand,
      delCommand,
      txnCommand,
      compactionCommand,
      watchCommand,
      leaseCommand,
    ),
    ...grouped(
      'Cluster maintenance commands:',
      memberCommand,
      endpointCommand,
      alarmCommand,
      defragCommand,
      snapshotCommand,
      hashKvCommand,
      moveLeaderCommand,
      downgradeCommand,
    ),
    ...grouped('Concurrency commands:', lockCommand, electCommand),
    ...grouped('Authentication commands:', authCommand, userCommand, roleCommand),
    ...grouped(
      'Keelson commands (not in etcdctl):',
      statusCommand,
      topCommand,
      limitCommand,
      shellCommand,
      migrateCommand,
      historyCommand,
      rewindCommand,
    ),
    ...grouped(
      'Utility commands:',
      makeMirrorCommand,
      checkCommand,
      optionsCommand,
      versionCommand,
      ...completionCommands,
    ),
  ],
}
