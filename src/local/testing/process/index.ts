/**
 * testing/process: the child process that holds a test's cluster.
 *
 * Its working directory is a temporary folder, which holds the kubeconfig and the unix sockets
 * between the parts. The parts are those of `keelson server`, on one event loop to start sooner.
 */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { serveParent, tellParent } from '../../../os/index.ts'
import type { TestClusterCalls, TempFolderNotice } from '../protocol/index.ts'
import { ServedTestCluster } from './served-test-cluster.ts'

/** Answers the test's calls, and exits when the test asks for it or ends, or a signal arrives. */
export function serveTestCluster(): Promise<never> {
  const cluster = new ServedTestCluster()
  const end = (): void => void cluster.close().finally(() => process.exit(0))
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, end)
  const calls: TestClusterCalls = {
    start: (settings) => {
      enterTemporaryFolder()
      return cluster.start(settings)
    },
    apply: (sources) => cluster.apply(sources),
    leader: () => cluster.leader(),
    kill: (name) => cluster.kill(name),
    restart: (name) => cluster.restart(name),
    isolate: (name) => cluster.isolate(name),
    heal: (name) => cluster.heal(name),
  }
  return serveParent(calls, { onStop: end, onOrphaned: end })
}

function enterTemporaryFolder(): void {
  const folder = resolve(mkdtempSync(join(tmpdir(), 'keelson-test-')))
  process.once('exit', () => rmSync(folder, { recursive: true, force: true }))
  tellParent({ folder } satisfies TempFolderNotice)
  process.chdir(folder)
}
