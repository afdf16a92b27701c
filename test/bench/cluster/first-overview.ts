import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { createInterface } from 'node:readline'
import type { Browser } from 'playwright-core'
import type { ConsoleLink } from '../../../src/console/process/one-time-console-links.ts'
import { untilShown } from '../../e2e/console/browser/chromium.ts'
import { commandOf, type Contender } from '../../harness/store/contender.ts'

/** The seconds from following a new console's link until its Overview counts all pods. */
export async function timeFirstOverview(
  own: Contender,
  browser: Browser,
  kubeconfig: string,
  pods: number,
): Promise<number> {
  const flags = ['--kubeconfig', kubeconfig, '--port=0', '--output=json']
  const [program, ...args] = commandOf(own, 'console', ...flags)
  const context = await browser.newContext({ viewport: { width: 1440, height: 900 } })
  const server = spawn(program, args, { stdio: ['ignore', 'pipe', 'ignore'] })
  const ended = once(server, 'exit')
  try {
    for await (const line of createInterface(server.stdout)) {
      const page = await context.newPage()
      const begin = performance.now()
      await page.goto((JSON.parse(line) as ConsoleLink).consoleLink)
      await page.evaluate(untilShown(new RegExp(`Pods\\s+${pods.toLocaleString('en')}\\n`)))
      return (performance.now() - begin) / 1000
    }
    throw new Error('keelson console has printed no link')
  } finally {
    server.kill('SIGKILL')
    await Promise.all([ended, context.close()])
  }
}
