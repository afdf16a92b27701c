import { join } from 'node:path'
import { EGRESS_SOCKET } from '../../../src/local/up/lan/addresses.ts'
import { processTree } from '../../../src/os/index.ts'
import { keelsonCommand } from '../store/contender.ts'
import { Program } from '../program.ts'
import type { Launched } from './launched.ts'
import { SERVER_ENV } from '../../../src/os/program/program-path.ts'

const START_MS = 600_000
const STOP_MS = 60_000

/** Runs `keelson up` with one member and real nodes. Resolves when its API serves. */
export async function launchUp(
  dir: string,
  nodes: number,
  flags: readonly string[] = [],
): Promise<Launched> {
  const own = ['--json', '--offline', '--runtime=containerd', '--members=1', `--nodes=${nodes}`]
  const [node, ...args] = keelsonCommand('up', `--data-dir=${dir}`, ...own, ...flags)
  const env = { ...SERVER_ENV, ...process.env }
  const up = new Program(node, args, { env, logFile: join(dir, 'up.log') })
  const onExit = (): void => up.signal('SIGTERM')
  process.once('exit', onExit)
  await up.says('"kubeconfig"', START_MS)
  return {
    kubeconfig: join(dir, 'kubeconfig'),
    egressSocket: join(dir, 'machines', EGRESS_SOCKET),
    pids: async () => processTree(up.livePid()),
    stop: () => {
      process.off('exit', onExit)
      return up.stop(STOP_MS)
    },
  }
}
