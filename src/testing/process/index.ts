/**
 * testing/process: the child process that holds a test's cluster.
 *
 * Its working directory is a temporary folder, which holds the kubeconfig and the unix sockets
 * between the parts. The parts are those of `keelson server`, on one event loop to start sooner.
 */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { errorText } from '../../base/index.ts'
import type { Report, Request } from '../protocol/index.ts'
import { ServedCluster } from './served-cluster.ts'

/** Answers the test's requests, and exits when the test disconnects or a signal arrives. */
export function serveTestCluster(): Promise<never> {
  const cluster = new ServedCluster()
  const end = (): void => void cluster.close().finally(() => process.exit(0))
  process.once('disconnect', end)
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, end)
  process.on('message', ({ id, call, argument }: Request) => {
    const answer = async (): Promise<unknown> => {
      if (call === 'start') enterTemporaryFolder()
      return cluster[call](argument as never)
    }
    answer().then(
      (result) => report({ id, result }),
      (error: unknown) => report({ id, error: errorText(error) }),
    )
  })
  if (!process.connected) end()
  return new Promise(() => {})
}

function enterTemporaryFolder(): void {
  const folder = resolve(mkdtempSync(join(tmpdir(), 'keelson-test-')))
  process.once('exit', () => rmSync(folder, { recursive: true, force: true }))
  report({ folder })
  process.chdir(folder)
}

/** A failure to send means that the test has ended, which `disconnect` reports. */
function report(message: Report): void {
  process.send?.(message, undefined, undefined, () => {})
}
