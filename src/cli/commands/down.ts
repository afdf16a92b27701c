import { Command } from 'commander'
import { printable } from '../../base/index.ts'
import { ClusterRecordError } from '../../store/process/local-cluster/index.ts'
import { directory } from '../flags/read-argument.ts'
import { UpClusterRemoteControl } from '../../local/up/control/up-cluster-remote-control.ts'
import { show, type CliOutputFormat } from '../printer.ts'

interface DownCommandFlags {
  readonly dataDir: string
  readonly output: CliOutputFormat
}

/** `keelson down`: stops the cluster of `keelson up`. It succeeds if nothing is running, too. */
export function downCommand(): Command {
  return new Command('down')
    .description('stop the cluster that keelson up started, and keep its data')
    .option('--data-dir <dir>', 'the directory that keelson up uses', directory, 'data')
    .action(async (_flags: object, command: Command) => {
      const { dataDir, output } = command.optsWithGlobals<DownCommandFlags>()
      const { done, stopped } = await down(dataDir)
      const json = { ok: true, done, stopped }
      await show({ json, head: ['done'], rows: [[printable(done)]] }, output)
    })
}

async function down(dir: string): Promise<{ done: string; stopped: readonly string[] }> {
  const cluster = await UpClusterRemoteControl.open(dir).catch((error: unknown) => {
    if (error instanceof ClusterRecordError && error.code === 'missing') return undefined
    throw error
  })
  if (cluster === undefined) {
    return { done: `there is no cluster in ${dir}; nothing to stop`, stopped: [] }
  }
  const stopped = cluster.members.filter(({ state }) => state !== 'stopped').map(({ name }) => name)
  await cluster.stop()
  const kept = `data and logs are kept in ${dir}`
  if (stopped.length > 0) return { done: `stopped ${stopped.join(', ')}; ${kept}`, stopped }
  const other = 'to stop a cluster in another directory, pass --data-dir'
  return { done: `no member is running; ${kept}; ${other}`, stopped }
}
