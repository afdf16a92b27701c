import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as wait } from 'node:timers/promises'
import { EGRESS_SOCKET } from '../../../src/run/up/lan/addresses.ts'
import { processesBelow } from '../../../src/run/up/lan/processes.ts'
import { keelsonCommand } from '../store/contender.ts'
import { ServerProcess } from '../store/server-process.ts'
import type { Launched } from './launched.ts'

const POLL_MS = 10

/** Runs `keelson up` with one member and real nodes. Resolves when its API serves. */
export async function launchUp(
  dir: string,
  nodes: number,
  flags: readonly string[] = [],
): Promise<Launched> {
  const own = ['--json', '--offline', '--runtime=containerd', '--members=1', `--nodes=${nodes}`]
  const command = keelsonCommand('up', `--data-dir=${dir}`, ...own, ...flags)
  const logFile = join(dir, 'up.log')
  const up = new ServerProcess(command, { endpoint: '', dataDir: dir, logFile })
  const onExit = (): void => void up.end('SIGTERM')
  process.once('exit', onExit)
  up.launch()
  // Reading `pid` throws with the last log line if the process has ended.
  while (up.pid > 0 && !readFileSync(logFile, 'utf8').includes('"kubeconfig"')) await wait(POLL_MS)
  return {
    kubeconfig: join(dir, 'kubeconfig'),
    egressSocket: join(dir, 'machines', EGRESS_SOCKET),
    pids: () => processesBelow(up.pid),
    stop: () => {
      process.off('exit', onExit)
      return up.end('SIGTERM')
    },
  }
}
